#include "http/stream.h"

#include <utility>

namespace swarm::http {
namespace {

using StreamPtr = std::shared_ptr<Stream>;

void CopyToServer(const StreamPtr& client, const StreamPtr& server, std::string bytes) {
  server->Write(std::move(bytes), [client, server](const Status& status) {
    // Keep the connection open: a server that refuses an upload stops reading, but its answer must
    // still reach the client.
    if (!status.ok()) return;
    client->Read([client, server](const Result<std::string_view>& read) {
      if (!read.ok() || read->empty()) return server->EndWriting();
      CopyToServer(client, server, std::string(*read));
    });
  });
}

void CopyToClient(const StreamPtr& client, const StreamPtr& server) {
  server->Read([client, server](const Result<std::string_view>& read) {
    if (!read.ok() || read->empty()) {
      server->Close();
      return client->Finish();
    }
    client->Write(std::string(*read), [client, server](const Status& status) {
      if (status.ok()) return CopyToClient(client, server);
      server->Close();
      client->Close();
    });
  });
}

}  // namespace

void Relay(const StreamPtr& client, const StreamPtr& server, std::string to_server) {
  CopyToServer(client, server, std::move(to_server));
  CopyToClient(client, server);
}

void ReplyAndClose(const StreamPtr& client, const Response& response) {
  client->Write(FormatResponseHead(response, {}, response.body.size()) + response.body,
                [client](const Status&) { client->Finish(); });
}

}  // namespace swarm::http
