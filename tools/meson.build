subdir('bench')
subdir('skald')
