// Serves ListTasks to clients that expect one message, however long. The transport reads the list
// in parts (base/long_lists.h), and sends them as pieces of that one message. It sends each piece
// once the client has received the previous piece.
#pragma once

#include <memory>

#include "http2/call.h"
#include "rpc/call_target.h"

namespace swarm::http2 {

// Returns whether the call needs ServeLongList. That is true of ListTasks, unless the client can
// read parts itself.
bool MayBeLongList(Call& call);

// [any] Passes the call to `target`, which must stay valid while `mailbox` is open.
void ServeLongList(CallTarget& target, std::shared_ptr<Mailbox> mailbox, std::shared_ptr<Call> call,
                   const Payload& request);

}  // namespace swarm::http2
