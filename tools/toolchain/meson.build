# By its own name, not meson's idea of Python: our scripts need nothing but the standard library.
# `python3` may be a slow wrapper, such as pyenv's, so it is asked for the real interpreter.
python = find_program(run_command(find_program('python3'), '-c',
  'import sys; print(sys.executable)', check: true).stdout().strip())
if python.version().version_compare('<3.15')
  error('Skald needs Python 3.15, but python3 has version ' + python.version() + '. Put a newer',
    'one first on your path, or run ./dev toolchain, which installs it from conda-forge.')
endif

# The system's C++ library may be older than the compiler's, so programs look for the compiler's.
# `meson install` replaces this path, and brings a copy (tools/install).
cxx_library = import('fs').parent(run_command(cpp.cmd_array(), '-print-file-name=libstdc++.so.6',
  check: true).stdout().strip())
add_project_link_arguments('-Wl,-rpath,' + cxx_library, language: 'cpp')
