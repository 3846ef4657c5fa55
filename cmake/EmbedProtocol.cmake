# cmake -DSTEM=<path> -P EmbedProtocol.cmake: writes <path>.cpp, which has the bytes of <path>.bin in a section.
# It is written in assembly, because a sanitizer would add padding to an array.
file(READ ${STEM}.bin bytes HEX)
string(REGEX REPLACE ".." "\".byte 0x\\0\\\\n\"\n" bytes "${bytes}")
file(WRITE ${STEM}.cpp "#pragma GCC diagnostic ignored \"-Woverlength-strings\"\n"
  "asm(\".pushsection .swarm_protocol\\n\"\n${bytes}\".popsection\");\n")
