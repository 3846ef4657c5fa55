// How members are described in several messages.
#pragma once

#include "gossip/push_pull.h"
#include "msgpack.h"

namespace swarm::gossip {

bool DecodeMember(Unpacker* in, Member* out);

}  // namespace swarm::gossip
