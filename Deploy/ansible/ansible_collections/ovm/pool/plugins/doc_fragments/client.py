class ModuleDocFragment:
    DOCUMENTATION = """
options:
  pool:
    description: The pool file. By default, C(ovm) looks for C($OVM_POOL), C(~/.config/ovm/pool.json) and C(/var/lib/ovm/pool.json).
    type: path
  program:
    description: The name or the path of the program C(ovm).
    type: str
    default: ovm
requirements:
  - The command line C(ovm), on the computer that runs the plugin.
"""
