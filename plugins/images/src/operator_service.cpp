#include "operator_service.h"

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/strings.h"
#include "swarm/files.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::image_sharing {
namespace {

constexpr Duration kOperatorTimeout = std::chrono::seconds(40);

// Returns the error for naming an image on a node outside a cluster. That is refused, because a
// cluster that the node joins later would not learn the name.
Status InNoCluster() {
  return {Code::kFailedPrecondition,
          "this node is in no cluster at the moment: run `swarmctl init`, "
          "`swarmctl join` or `swarmctl unlock` first"};
}

// Returns the callback of the store's Remove and Prune.
auto ReplyRemoved(std::string warning, UnaryReply reply) {
  return [warning = std::move(warning),
          reply = std::move(reply)](const Result<images::Removed>& removed) mutable {
    if (!removed.ok()) return reply(removed.status());
    api::RemoveImagesResponse response;
    AddRemoved(*removed, &response);
    response.add_warnings("only this node was changed: " + warning);
    reply(Payload::Of(std::move(response)));
  };
}

}  // namespace

// An archive that is being uploaded to disk. The destructor removes its file.
struct OperatorService::Upload {
  ~Upload() { (void)files.Remove(path); }

  FileSystem& files;
  const std::string path;
  const ServerStreamPtr stream;
  std::unique_ptr<File> file = nullptr;
  std::uint64_t size = 0;
  std::string name = {};
};

template <class Request, class Response>
void OperatorService::AskLeader(UnaryMethod<Request, Response> method, Request request,
                                Duration timeout, UnaryReply reply,
                                Function<void(std::string, UnaryReply)> alone) {
  if (!uplink_.attachment().local) {
    return alone(uplink_.attached() ? "it is a worker; run the command on a manager"
                                    : "it is in no cluster at the moment",
                 std::move(reply));
  }
  uplink_.Call(method, std::move(request), timeout,
               [reply = std::move(reply), alone = std::move(alone)](const auto& answer) mutable {
                 if (answer.ok()) return reply(Payload::FromMessage(*answer));
                 if (answer.status().code() != Code::kUnimplemented) return reply(answer.status());
                 alone(answer.status().message(), std::move(reply));
               });
}

Status OperatorService::Register(Handlers& handlers) {
  const auto load = [this](ServerStreamPtr stream) { Load(std::move(stream)); };
  const auto list = [this](const CallContextPtr&, const auto& request, UnaryReply reply) {
    AskLeader(api::ImageCache::kListImages, *request, kOperatorTimeout, std::move(reply),
              [this](const std::string& why, UnaryReply answer) {
                api::ListImagesResponse response;
                for (const images::ImageInfo& info : store_.List()) {
                  api::Image& image = *response.add_images() = ToImage(info);
                  if (uplink_.attached()) image.add_nodes(uplink_.attachment().node_id);
                }
                response.add_warnings("only this node's images are shown: " + why);
                answer(Payload::Of(std::move(response)));
              });
  };
  const auto remove = [this](const CallContextPtr&, const auto& request, UnaryReply reply) {
    AskLeader(api::ImageCache::kRemoveImage, *request, kOperatorTimeout, std::move(reply),
              [this, request](std::string why, UnaryReply answer) {
                store_.Remove(request->image(), request->force(),
                              ReplyRemoved(std::move(why), std::move(answer)));
              });
  };
  const auto prune = [this](const CallContextPtr&, const auto& request, UnaryReply reply) {
    AskLeader(api::ImageCache::kPruneImages, *request, kOperatorTimeout, std::move(reply),
              [this, request](std::string why, UnaryReply answer) {
                store_.Prune(request->all(), ReplyRemoved(std::move(why), std::move(answer)));
              });
  };
  SWARM_RETURN_IF_ERROR(handlers.Add(api::Images::kLoadImages, context_.OnLoop(load)));
  SWARM_RETURN_IF_ERROR(handlers.Add(api::Images::kListImages, context_.OnLoop(list)));
  SWARM_RETURN_IF_ERROR(handlers.Add(api::Images::kRemoveImage, context_.OnLoop(remove)));
  return handlers.Add(api::Images::kPruneImages, context_.OnLoop(prune));
}

void OperatorService::Tag(images::ImageInfo image, std::string name, Function<void(Status)> done) {
  if (!uplink_.attached()) return done(InNoCluster());
  Function<void(Result<images::ImageInfo>)> publish =
      [this, done = std::move(done)](const Result<images::ImageInfo>& tagged) mutable {
        if (!tagged.ok()) return done(tagged.status());
        api::PublishImagesRequest request;
        *request.add_images() = ToImage(*tagged);
        AskLeader(
            api::ImageCache::kPublishImages, std::move(request), kOperatorTimeout + kCopyTimeout,
            [done = std::move(done)](const Result<Payload>& answer) mutable {
              done(answer.status().WithContext(
                  "this node has the name, but the cluster was not told; tag the image again"));
            },
            [](const std::string&, UnaryReply answer) { answer(Payload()); });
      };
  store_.Tag(std::move(image), std::move(name), context_.OnLoop(std::move(publish)));
}

void OperatorService::Load(ServerStreamPtr stream) {
  if (!uplink_.attached()) return stream->Finish(InNoCluster());
  context_.disk->Post([this, stream = std::move(stream)] {
    const UploadPtr upload(new Upload{context_.runtime.files(), store_.TemporaryPath(), stream});
    auto file = upload->files.Open(upload->path, {OpenMode::kCreate});
    if (!file.ok()) return stream->Finish(file.status());
    upload->file = *std::move(file);
    ReadUpload(upload);
  });
}

void OperatorService::ReadUpload(const UploadPtr& upload) {
  // The callback is move-only, so that the last reference to `upload` is dropped on the disk loop,
  // where blocking is allowed.
  Function<void(std::optional<Payload>)> next = [this, upload](std::optional<Payload> message) {
    const ServerStreamPtr& stream = upload->stream;
    if (message) {
      const Status written = WritePiece(*upload, *message);
      return written.ok() ? ReadUpload(upload) : stream->Finish(written);
    }
    if (stream->context()->cancelled()) return;
    upload->file.reset();
    Function<void(Result<std::vector<images::ImageInfo>>)> imported =
        [this, upload](Result<std::vector<images::ImageInfo>> loaded) {
          if (!loaded.ok()) return upload->stream->Finish(loaded.status());
          context_.loop->Post(
              [this, to = upload->stream, all = *std::move(loaded)] { Publish(to, all); });
        };
    store_.Import(upload->path, upload->name, context_.OnDisk(std::move(imported)));
  };
  upload->stream->Read(context_.OnDisk(std::move(next)));
}

Status OperatorService::WritePiece(Upload& upload, const Payload& message) {
  SWARM_ASSIGN_OR_RETURN(const auto piece, message.As<api::LoadImagesRequest>());
  if (!piece->name().empty()) {
    SWARM_RETURN_IF_ERROR(images::FullName(piece->name()).status());
    upload.name = piece->name();
  }
  // The managers' log and the containers may share the disk, so an archive must not fill it.
  SWARM_RETURN_IF_ERROR(
      store_.CheckRoom(piece->data().size()).WithContext("storing the archive failed"));
  SWARM_RETURN_IF_ERROR(
      upload.file->Write(upload.size, piece->data()).WithContext("storing the archive failed"));
  upload.size += piece->data().size();
  return Status::Ok();
}

void OperatorService::Publish(const ServerStreamPtr& stream,
                              const std::vector<images::ImageInfo>& loaded) {
  api::PublishImagesRequest request;
  api::LoadImagesResponse load_response;
  for (const images::ImageInfo& info : loaded) {
    *request.add_images() = ToImage(info);
    if (info.kept_platforms.empty()) continue;
    request.add_extended(info.name);
    load_response.add_warnings(
        "image " + images::ShortName(info.name) + " keeps " +
        base::Join(info.kept_platforms, ", ") +
        " from an earlier load; if that is an older version, load its new archive, "
        "and then this one again");
  }
  UnaryReply reply = [stream, load_response](const Result<Payload>& answer) mutable {
    if (answer.ok()) {
      if (const auto rest = answer->As<api::LoadImagesResponse>(); rest.ok())
        load_response.MergeFrom(**rest);
      stream->Send(Payload::Of(std::move(load_response)), [](bool) {});
    }
    stream->Finish(answer.status().WithContext(
        "the archive was loaded on this node, but the cluster was not told; load it again"));
  };
  AskLeader(api::ImageCache::kPublishImages, request, kOperatorTimeout + kCopyTimeout,
            std::move(reply), [request](const std::string& why, UnaryReply answer) {
              api::LoadImagesResponse response;
              *response.mutable_images() = request.images();
              response.add_warnings("only tasks on this node can use the archive's images: " + why);
              answer(Payload::Of(std::move(response)));
            });
}

}  // namespace swarm::image_sharing
