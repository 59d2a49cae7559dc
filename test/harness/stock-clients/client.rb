# Active Record with default settings: client.rb HOST HABIT=SQL...
require 'active_record'

$stdout.sync = true
ActiveRecord::Base.establish_connection(adapter: 'postgresql', host: ARGV.shift, database: ENV['PGDATABASE'])
ARGV.map { |word| word.split('=', 2) }.each do |habit, sql|
  Thread.new do
    ActiveRecord::Base.connection_pool.with_connection do |connection|
      connection.execute(sql)
      print "#{habit} works\n"
      loop do
        sleep 0.05
        habit == 'listen' ? connection.raw_connection.wait_for_notify : connection.execute(sql)
      end
    end
  rescue ActiveRecord::ActiveRecordError, PG::Error => e
    print "#{habit} error #{e.message.split.join(' ')}\n"
    sleep 0.1
    retry
  end
end
$stdin.read
exit!(0)
