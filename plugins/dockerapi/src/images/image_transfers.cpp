// Brings images into the node's store and out of it: pull, load and save.
#include <algorithm>
#include <utility>

#include "base/json.h"
#include "base/strings.h"
#include "engines/no_engine.h"
#include "images/image_routes.h"
#include "registry/reference.h"
#include "rights/records.h"
#include "swarm/bind.h"
#include "swarm/streams.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::dockerapi {
namespace {

std::string ProgressLine(const std::string& key, const std::string& text) {
  Json line = {{key, text}};
  if (key == "error") line["errorDetail"]["message"] = text;
  return base::WriteJson(line) + "\r\n";
}

// One `docker pull`. Threading: [loop].
struct ClientPull {
  std::string name;
  std::string id_before;
  Future<Status> begun;  // set when layers begin to download, or the pull has ended
  Future<Status> ended;
  Exchange* client = nullptr;  // null unless progress is wanted
  Status outcome = Status(Code::kCancelled, "the client has disconnected");
};

std::shared_ptr<void> BeginClientPull(Api& api, const Request& request,
                                      const std::shared_ptr<ClientPull>& pull) {
  const auto progress = [raw = pull.get()](const std::string& text) {
    if (text.starts_with("pulling") || text.starts_with("waiting"))
      raw->begun.Callback()(Status::Ok());
    if (raw->client != nullptr) raw->client->Write(ProgressLine("status", text), [](bool) {});
  };
  return api.images->Pull(pull->name, std::string(request.Header("x-registry-auth")),
                          Bind(api.scope.loop(), std::weak_ptr(pull), progress),
                          [begun = pull->begun.Callback(), ended = pull->ended.Callback()](
                              const Result<images::UnpackedImage>& image) {
                            ended(image.status());
                            begun(image.status());
                          });
}

// Waits for the pull to end, and returns the last lines of the response.
Async<Result<std::string>> AwaitClientPull(Api& api, const Request& request, ClientPull& pull) {
  SWARM_CO_RETURN_IF_ERROR(co_await pull.ended);
  SWARM_CO_ASSIGN_OR_RETURN(StoredImage image, FindStoredImage(api, pull.name));
  SWARM_CO_RETURN_IF_ERROR(co_await ReadDocuments(api, &image));
  const std::string wanted(request.Query("platform"));
  const std::string os = TextIn(image.configuration, "os");
  const std::string got = TextIn(image.configuration, "architecture");
  const auto is_met = [&](const std::string& part) {
    const std::string variant = TextIn(image.configuration, "variant");
    return part == os || part == got || part == variant ||
           (variant.empty() && part.starts_with('v')) || (part == "x86_64" && got == "amd64") ||
           (part == "aarch64" && got == "arm64");
  };
  if (!std::ranges::all_of(base::SplitNonEmpty(wanted, "/"), is_met)) {
    co_return Status(Code::kInvalidArgument,
                     "image " + pull.name + " was pulled for " + os + "/" + got + ", not for " +
                         wanted +
                         ": the setting platform of the plugin images chooses for the whole node");
  }
  const char* status = image.id() == pull.id_before ? "Status: Image is up to date for "
                                                    : "Status: Downloaded newer image for ";
  co_return ProgressLine("status", "Digest: " + image.rows.front().digest) +
      ProgressLine("status", status + pull.name);
}

Async<Status> WriteClientPull(Api& api, const Call& call, ClientPull& pull) {
  pull.client = call.exchange.get();
  const Result<std::string> lines = co_await AwaitClientPull(api, call.request, pull);
  pull.client = nullptr;
  pull.outcome = lines.status();
  std::string last = lines.ok() ? *lines : ProgressLine("error", lines.status().message());
  co_await WritePiece(*call.exchange, std::move(last));
  co_return Status::Ok();
}

// Uploads the request body as fast as the disk accepts it. If the call ends early, the rest is read
// and discarded, because a client reads the error only after sending its whole body.
Async<Status> UploadImages(
    Exchange& client,
    const TypedStream<swarmd::v1::LoadImagesRequest, swarmd::v1::LoadImagesResponse>& target) {
  for (bool open = true;;) {
    const Future<Result<std::string>> read;
    client.Read(read.Callback());
    swarmd::v1::LoadImagesRequest piece;
    SWARM_CO_ASSIGN_OR_RETURN(*piece.mutable_data(), co_await read);
    if (piece.data().empty()) break;
    if (open) open = co_await SendNext(target, std::move(piece));
  }
  target.CloseSend();
  co_return Status::Ok();
}

Async<Status> WriteSavedImage(Api& api, const images::Archive& archive, Exchange& client) {
  for (std::uint64_t offset = 0;;) {
    const Future<Result<std::string>> read;
    api.images->ReadArchive(archive, offset, read.Callback());
    SWARM_CO_ASSIGN_OR_RETURN(std::string piece, co_await read);
    if (piece.empty()) co_return Status::Ok();
    offset += piece.size();
    const bool written = co_await WritePiece(client, std::move(piece));
    if (!written) co_return Status::Ok();
  }
}

}  // namespace

AsyncResponse PullImage(Api& api, const Call& call) {
  if (!call.request.Query("fromSrc").empty()) {
    co_return NeedsEngine("`docker import`",
                          "`docker load` takes an image that was made elsewhere");
  }
  const std::string name = ReferenceInQuery(call.request, "fromImage");
  SWARM_CO_RETURN_IF_ERROR(registry::ParseReference(name).status());
  if (name.find(':', name.rfind('/') + 1) == name.npos) {
    co_return Status(
        Code::kUnimplemented,
        "this node has no engine, and pulls one tag at a time: name it, as in " + name + ":latest");
  }
  const auto pull = std::make_shared<ClientPull>();
  pull->name = FamiliarReference(name);
  if (const auto before = FindStoredImage(api, name); before.ok()) {
    pull->id_before = before->id();
    if (before->rows.front().loaded && IsTagName(name)) {
      co_return ErrorResponse(
          409, "image " + pull->name +
                   " was loaded or tagged, so tasks run that image and not the registry's. To go "
                   "back to the registry, first run `docker rmi --force " +
                   pull->name + "`");
    }
  }
  const std::shared_ptr<void> running = BeginClientPull(api, call.request, pull);
  // As with Docker, a wrong name or login gives the status 404. Some clients ignore the progress.
  const Status begun = co_await pull->begun;
  if (begun.code() == Code::kUnauthenticated || begun.code() == Code::kPermissionDenied) {
    co_return ErrorResponse(404, "pull access denied for " + begun.message());
  }
  if (!begun.ok()) co_return begun;
  Async<Status> writer = WriteClientPull(api, call, *pull);
  Result<Response> response =
      co_await StreamResponse(api, call, "application/json", std::move(writer));
  // Audit the pull here, because the status of a streamed response does not show the outcome.
  api.needs_record = false;
  RecordRequest(api.recorder, api.caller, call.request,
                pull->outcome.ok() ? EmptyResponse() : ErrorResponse(pull->outcome));
  co_return response;
}

AsyncResponse LoadImages(Api& api, const Call& call) {
  // A call through the manager is audited under the caller's name. Other nodes need a record here.
  api.needs_record = !api.manager.active();
  Manager node = api.manager.active() ? api.manager : Manager::OfNode(api.node);
  SWARM_CO_ASSIGN_OR_RETURN(const auto stream, node.Open(swarmd::v1::Images::kLoadImages, {}));
  SWARM_CO_RETURN_IF_ERROR(co_await UploadImages(*call.exchange, stream));
  std::string lines;
  for (;;) {
    const auto reply = co_await ReadNext(stream);
    if (!reply.ok()) co_return reply.status();
    if (!*reply) break;
    for (const std::string& warning : (*reply)->warnings()) {
      lines += ProgressLine("stream", "Warning: " + warning + "\n");
    }
    for (const swarmd::v1::Image& image : (*reply)->images()) {
      lines += ProgressLine("stream", "Loaded image: " + FamiliarReference(image.name()) + "\n");
    }
  }
  Response head = EmptyResponse();
  head.type = "application/json";
  // Stream the response: Python's Docker library parses an unchunked body as a single object.
  call.exchange->Begin(WithApiHeaders(head));
  co_await WritePiece(*call.exchange, std::move(lines));
  call.exchange->End();
  if (std::exchange(api.needs_record, false))
    RecordRequest(api.recorder, api.caller, call.request, head);
  co_return Streamed();
}

AsyncResponse SaveImage(Api& api, const Call& call) {
  if (call.request.query.count("names") > 1) {
    co_return Status(
        Code::kUnimplemented,
        "this node has no engine, and saves one image at a time: run `docker save` for each");
  }
  const std::string name(call.object.empty() ? call.request.Query("names")
                                             : std::string_view(call.object));
  SWARM_CO_ASSIGN_OR_RETURN(const StoredImage image, FindStoredImage(api, name));
  // Name the image in the archive by one of its tags, because an archive without a name could not
  // be loaded into a cluster.
  const auto tagged = std::ranges::find_if(image.rows, IsTagName, &images::ImageInfo::name);
  const std::string tag = tagged != image.rows.end() ? tagged->name : "";
  const Future<Result<images::Archive>> saved;
  const std::shared_ptr<void> running = api.images->Save(image.rows.front(), tag, saved.Callback());
  SWARM_CO_ASSIGN_OR_RETURN(const images::Archive archive, co_await saved);
  Async<Status> writer = WriteSavedImage(api, archive, *call.exchange);
  co_return co_await StreamResponse(api, call, "application/x-tar", std::move(writer));
}

}  // namespace swarm::dockerapi
