codec_lib = static_library('skald_codec',
  files('decode_connect.cc', 'decode_connection.cc', 'decode_publish.cc',
        'decode_subscription.cc', 'decoder.cc', 'encode_connection.cc', 'encode_publish.cc',
        'encode_subscription.cc', 'encoder.cc', 'framing.cc', 'property_reader.cc', 'reasons.cc',
        'utf8.cc', 'writer.cc'),
  include_directories: root, dependencies: [hot_unit, base])
codec = declare_dependency(link_with: codec_lib, dependencies: [base])
