// ListTasks for clients that expect one message, however long. The transport reads the list in
// parts (base/long_lists.h) and sends them as that one message, each when the client has taken the
// last.
#pragma once

#include <memory>

#include "http2/call.h"
#include "rpc/call_target.h"

namespace swarm::http2 {

// Whether the call needs ServeLongList. A client that reads parts itself does not.
bool MayBeLongList(Call& call);

// [any] Gives the call to `target`, which lives as long as `mailbox` is open.
void ServeLongList(CallTarget& target, std::shared_ptr<Mailbox> mailbox, std::shared_ptr<Call> call,
                   const Payload& request);

}  // namespace swarm::http2
