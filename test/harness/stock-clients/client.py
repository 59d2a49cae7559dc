# libpq with default settings: client.py HOST HABIT=SQL...
import os, select, sys, threading, time
import psycopg2


def say(habit, text):
    os.write(1, f"{habit} {' '.join(text.split())}\n".encode())


def work(habit, sql):
    while True:
        try:
            connection = psycopg2.connect(host=sys.argv[1])
            connection.autocommit = True
            connection.cursor().execute(sql)
            say(habit, 'works')
            while habit == 'listen':
                select.select([connection], [], [])
                connection.poll()
            while True:
                time.sleep(0.05)
                connection.cursor().execute(sql)
        except psycopg2.Error as error:
            say(habit, f'error {error}')
            time.sleep(0.1)


for word in sys.argv[2:]:
    threading.Thread(target=work, args=word.split('=', 1), daemon=True).start()
sys.stdin.read()
os._exit(0)
