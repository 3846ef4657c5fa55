#include "image/calls.h"

#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>
#include <string_view>
#include <utility>

#include "cli/interrupt_note.h"
#include "manager/adapter.h"
#include "output/meter.h"
#include "output/words.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::ctl {
namespace {

namespace api = ::swarmd::v1;

constexpr std::size_t kPieceBytes = 1 << 20;

Result<std::shared_ptr<Channel>> Connect(const Invocation& run) {
  return run.environment.connect(run.flags.String("socket"));
}

CallOptions OptionsOf(const Invocation& run) {
  CallOptions out;
  out.timeout = run.client.TimeLeft();
  return out;
}

template <class Request, class Response>
Result<Response> Call(Invocation& run, UnaryMethod<Request, Response> method, Request request) {
  SWARM_ASSIGN_OR_RETURN(const auto channel, Connect(run));
  const auto reply = BeginCall(*channel, method, OptionsOf(run), std::move(request))->Take();
  SWARM_RETURN_IF_ERROR(ExplainLack(peers::kImageStore, reply.status()));
  return **reply;
}

// Returns 0 for a pipe.
std::uint64_t SizeOfArchive(std::FILE* file) {
  struct stat info{};
  const bool is_known = fstat(fileno(file), &info) == 0 && S_ISREG(info.st_mode);
  return is_known ? static_cast<std::uint64_t>(info.st_size) : 0;
}

// Sends one piece at a time, so that memory does not grow with the file. It stops early if the
// node has ended the call.
Status SendArchive(std::FILE* file, const std::string& path, std::string name, ClientStream& stream,
                   Meter& meter) {
  const std::uint64_t size = SizeOfArchive(file);
  std::uint64_t bytes = 0;
  do {
    api::LoadImagesRequest piece;
    piece.set_name(std::exchange(name, {}));
    std::string& data = *piece.mutable_data();
    data.resize(kPieceBytes);
    data.resize(std::fread(data.data(), 1, data.size(), file));
    if (std::ferror(file) != 0) return CannotRead(path);
    bytes += data.size();
    const auto sent = std::make_shared<Mailbox<bool>>();
    stream.Send(Payload::Of(std::move(piece)), [sent](bool ok) { sent->Put(ok); });
    if (!sent->Take()) break;
    meter.Bytes(bytes, size);
  } while (std::feof(file) == 0);
  stream.CloseSend();
  return Status::Ok();
}

}  // namespace

Status CannotRead(const std::string& path) {
  return {Code::kInvalidArgument, "cannot read " + path + ": " + ToLower(std::strerror(errno))};
}

Result<api::ListImagesResponse> ListImages(Invocation& run, api::ListImagesRequest request) {
  return Call(run, api::Images::kListImages, std::move(request));
}

Result<api::RemoveImagesResponse> RemoveImage(Invocation& run, const std::string& image,
                                              bool force) {
  api::RemoveImageRequest request;
  request.set_image(image);
  request.set_force(force);
  return Call(run, api::Images::kRemoveImage, request);
}

Result<api::RemoveImagesResponse> PruneImages(Invocation& run, bool all) {
  api::PruneImagesRequest request;
  request.set_all(all);
  return Call(run, api::Images::kPruneImages, request);
}

Result<api::LoadImagesResponse> LoadImages(Invocation& run, std::FILE* file,
                                           const std::string& source, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const auto channel, Connect(run));
  const auto stream = channel->Open(api::Images::kLoadImages.path, OptionsOf(run));
  Answers answers(stream);
  // The answer is asked for before the upload, so that a refusal is noticed at once.
  answers.Wait(Duration::zero());
  Meter meter(run, "Sending " + source);
  const InterruptNote note(run, "the cluster discards what it has received of " + source +
                                    "; run the command again to send it");
  SWARM_RETURN_IF_ERROR(SendArchive(file, source, name, *stream, meter));
  note.Set("the cluster has received " + source +
           ", and may still store it; it is safe to run the command again");
  while (!answers.Wait(std::chrono::milliseconds(100)))
    meter.Text("the managers are checking and storing it");
  const Answers::Message answer = answers.Next();
  if (answer.ok() && !*answer) return Status(Code::kInternal, "the node sent no answer");
  const Result<Payload> reply =
      answer.ok() ? Result<Payload>(**answer) : Result<Payload>(answer.status());
  SWARM_RETURN_IF_ERROR(ExplainLack(peers::kImageStore, reply.status()));
  SWARM_ASSIGN_OR_RETURN(const auto response, reply->As<api::LoadImagesResponse>());
  return *response;
}

}  // namespace swarm::ctl
