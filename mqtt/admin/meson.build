subdir('operations')
