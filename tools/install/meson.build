# Meson installs the program. A script adds the other files, because they depend on the prefix:
# as targets, they would need a new configuration of the build for each prefix.
meson.add_install_script(python, files('companions.py'), skald_program.full_path())
