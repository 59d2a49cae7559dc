// Defines the values that describe a fence device, in the region file and in global.yaml, the configuration of a pair
// of sites.
import * as z from 'zod';
import { passwordSourceSchema, scalarWith, text, valueMap } from './values.ts';

// The name of a fence agent's option. Password options are refused, because the CIB would show their values in clear
// text. The options that select the action or the machine are refused too, because Pacemaker sets the action, and the
// file's key `hosts` names the machines. A machine is a node as its fence device names it, such as a VM.
const optionName = z
  .string()
  .regex(
    /^(?!(passwd|password|passwd_script|password_script|action|plug|port|pcmk_host_(map|list|check))$)[A-Za-z][A-Za-z0-9_-]*$/,
    {
      error:
        'an option of the fence agent; use the keys password and hosts for the password and the machines, and do not set the action',
    },
  );

// A fence agent removes blanks and double quotes around a value. An empty plug, as in `1,`, might select any machine.
const machineName = text(
  'the name of a machine in the fence device, or its plugs with commas between them; one line, without blanks or double quotes around it',
  /^(?![ ,]|".*"$|.*,,|.*[ ,]$)[ -~\u00a0-\u2027\u202a-\ufffd]+$/,
);

// The CIB has one spelling for a switch, so that `ssl_insecure: True` is no drift. All other values stay as typed.
const optionValue = scalarWith({
  isNumberOrBoolean: (name, typed) => /^(true|false)$/i.test(typed) && !/(name|login|community|passwd)$/.test(name),
});

export const fenceAgentName = text('the name of a fence agent, such as fence_vmware_soap', /^fence_[a-z0-9_]+$/);
export const fenceOptions = valueMap(optionName, optionValue, 'a mapping of options of the fence agent').default({});
export const fenceSecrets = valueMap(
  optionName,
  passwordSourceSchema,
  'a mapping: options of the fence agent to their sources',
);
/** The key `hosts`: for each node, the name of its machine in the fence device. */
export const machinesByNode = valueMap(
  z.string(),
  machineName,
  'a mapping: the name of each node to the name of its machine',
);
