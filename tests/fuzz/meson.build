# Fuzz targets, only with -Dfuzz=true and clang: `./dev fuzz`. A target is NAME_fuzz.cc with an
# LLVMFuzzerTestOneInput and a line in both tables here; seeds.cc writes what it starts from.
if get_option('fuzz')
  fuzz_sources = {
    'config': files('config_fuzz.cc'),
    'decoder': files('decoder_fuzz.cc'),
    'filter': files('filter_fuzz.cc'),
    'payload': files('payload_fuzz.cc'),
    'proxy': files('proxy_fuzz.cc'),
    'queue': files('queue_fuzz.cc'),
    'rights': files('rights_fuzz.cc'),
    'session': files('session_fuzz.cc'),
    'sink': files('sink_fuzz.cc'),
    'stored': files('stored_fuzz.cc'),
    'stream': files('stream_fuzz.cc'),
    'utf8': files('utf8_fuzz.cc'),
    'websocket': files('websocket_fuzz.cc'),
    'websocket_client': files('websocket_client_fuzz.cc'),
  }
  fuzz_dependencies = {
    'config': [config],
    'decoder': [codec_testing],
    'filter': [topic],
    'payload': [sink, dependency('protobuf')],
    'proxy': [net],
    'queue': [dist, inbox],
    'rights': [auth],
    'session': [broker_testing],
    'sink': [sink],
    'stored': [session_testing],
    'stream': [stream],
    'utf8': [codec],
    'websocket': [net],
    'websocket_client': [net],
  }
  fuzz_targets = []
  foreach name, sources : fuzz_sources
    fuzz_targets += executable('fuzz_' + name, sources, include_directories: root,
      implicit_include_directories: false, dependencies: [hot_unit, fuzz_dependencies[name]],
      link_args: '-fsanitize=fuzzer')
  endforeach
  seeds = executable('fuzz_seeds', files('seeds.cc'), include_directories: root,
    implicit_include_directories: false, dependencies: [hot_unit, codec_testing, dist, inbox])
  fuzz_targets += custom_target('seeds', output: 'seeds', command: [seeds, '@OUTPUT@'])
  alias_target('fuzz', fuzz_targets)
endif
