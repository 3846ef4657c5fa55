// swarmctl image: load, ls, prune, remove.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/command.h"
#include "output/listing.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::ctl {
namespace {

namespace api = ::swarmd::v1;

constexpr std::string_view kService = "/swarmd.v1.Images/";
constexpr std::size_t kPieceBytes = 1 << 20;

Result<std::shared_ptr<Channel>> Connect(const Invocation& run) {
  return run.environment.connect(run.flags.String("socket"));
}

CallOptions OptionsOf(const Invocation& run) {
  CallOptions out;
  out.timeout = run.client.TimeLeft();
  return out;
}

// Also shows the answer's warnings.
template <class Response>
Result<Response> Unpack(Invocation& run, const Result<Payload>& reply) {
  if (reply.status().code() == Code::kUnimplemented) {
    return Status(Code::kFailedPrecondition,
                  "this node keeps no images: add {use: images} to plugins.components in its "
                  "configuration; a new list needs {use: defaults} too\non a Docker Engine, use "
                  "`docker image` instead");
  }
  SWARM_RETURN_IF_ERROR(reply.status());
  SWARM_ASSIGN_OR_RETURN(const auto response, reply->As<Response>());
  for (const std::string& warning : response->warnings()) {
    run.err += "Warning: " + OneLine(warning) + "\n";
  }
  return *response;
}

template <class Response, class Request>
Result<Response> Call(Invocation& run, const char* method, Request request) {
  SWARM_ASSIGN_OR_RETURN(const auto channel, Connect(run));
  const auto box = std::make_shared<Mailbox<Result<Payload>>>();
  channel->Call(std::string(kService) + method, OptionsOf(run), Payload::Of(std::move(request)),
                [box](Result<Payload> reply) { box->Put(std::move(reply)); });
  return Unpack<Response>(run, box->Take());
}

// "nginx:latest" of "docker.io/library/nginx:latest".
std::string DisplayName(std::string_view name) {
  constexpr std::string_view kHub = "docker.io/";
  constexpr std::string_view kOfficial = "library/";
  if (name.empty()) return "<none>";
  if (name.starts_with(kHub)) {
    name.remove_prefix(kHub.size());
    if (name.starts_with(kOfficial) && std::ranges::count(name, '/') == 1) {
      name.remove_prefix(kOfficial.size());
    }
  }
  return OneLine(std::string(name));
}

std::string ShortId(const std::string& id) { return OneLine(id.substr(id.find(':') + 1, 12)); }

Status FileError(const std::string& path) {
  return {Code::kInvalidArgument, "cannot read " + path + ": " + ToLower(std::strerror(errno))};
}

// Sends one piece at a time, so that memory does not grow with the file. It stops early if the
// node has ended the call.
Status SendArchive(std::FILE* file, const std::string& path, std::string name,
                   ClientStream& stream) {
  do {
    api::LoadImagesRequest piece;
    piece.set_name(std::exchange(name, {}));
    std::string& data = *piece.mutable_data();
    data.resize(kPieceBytes);
    data.resize(std::fread(data.data(), 1, data.size(), file));
    if (std::ferror(file) != 0) return FileError(path);
    const auto sent = std::make_shared<Mailbox<bool>>();
    stream.Send(Payload::Of(std::move(piece)), [sent](bool ok) { sent->Put(ok); });
    if (!sent->Take()) break;
  } while (std::feof(file) == 0);
  stream.CloseSend();
  return Status::Ok();
}

Status Load(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string path,
                         run.OneArgument("archive missing: name a file, or - for standard input",
                                         "load takes exactly 1 argument"));
  const bool piped = path == "-";
  if (piped && isatty(STDIN_FILENO) != 0) {
    return run.Misused("standard input is a terminal: pipe an archive into the command");
  }
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> opened(
      piped ? nullptr : std::fopen(path.c_str(), "rbe"), std::fclose);
  if (!piped && !opened) return FileError(path);
  SWARM_ASSIGN_OR_RETURN(const auto channel, Connect(run));
  const auto stream = channel->Open(std::string(kService) + "LoadImages", OptionsOf(run));
  Answers answers(stream);
  // Asked for before the upload, so that a refusal is noticed at once.
  answers.Wait(Duration::zero());
  SWARM_RETURN_IF_ERROR(SendArchive(piped ? stdin : opened.get(), piped ? "standard input" : path,
                                    run.flags.String("name"), *stream));
  const Answers::Message answer = answers.Next();
  if (answer.ok() && !*answer) return {Code::kInternal, "the node sent no answer"};
  SWARM_ASSIGN_OR_RETURN(
      const auto response,
      Unpack<api::LoadImagesResponse>(
          run, answer.ok() ? Result<Payload>(**answer) : Result<Payload>(answer.status())));
  for (const api::Image& image : response.images()) {
    run.out += "Loaded image: " + (image.name().empty() ? image.id() : DisplayName(image.name()));
    run.out += "\n";
  }
  return Status::Ok();
}

std::string NodesOf(Invocation& run, const api::Image& image) {
  constexpr int kShown = 5;
  const bool all = run.flags.Bool("no-trunc") || image.nodes_size() <= kShown;
  std::vector<std::string> names;
  for (const std::string& node : image.nodes()) {
    if (all || std::ssize(names) < kShown) names.push_back(run.client.NodeName(node));
  }
  std::ranges::sort(names, Precedes);
  const std::string more = " and " + std::to_string(image.nodes_size() - kShown) + " more";
  return names.empty() ? "none that is up" : Join(names, ",") + (all ? "" : more);
}

Status List(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(
      auto found, Call<api::ListImagesResponse>(run, "ListImages", api::ListImagesRequest()));
  SortByName(found.mutable_images(),
             [](const api::Image& image) { return DisplayName(image.name()); });
  if (form == Form::kIds) {
    std::set<std::string> seen;
    for (const api::Image& image : found.images()) {
      if (seen.insert(image.id()).second) run.out += image.id() + "\n";
    }
    return Status::Ok();
  }
  ShowObjects(run, form, found.images(), ListTable(),
              {"Name",
               "ID",
               {"Created", Column::Use::kExpendable},
               "Size",
               "Source",
               "Nodes",
               {"Digest", Column::Use::kField}},
              [&run](const api::Image& image) {
                return std::vector<std::string>{
                    DisplayName(image.name()),
                    run.flags.Bool("no-trunc") ? image.id() : ShortId(image.id()),
                    image.has_created_at() ? RelativeTime(image.created_at(), run.now) : "",
                    IecBytes(image.size()),
                    image.name().empty() ? ""
                    : image.loaded()     ? "loaded"
                                         : "pulled",
                    NodesOf(run, image),
                    image.digest()};
              });
  return Status::Ok();
}

void ShowRemoved(Invocation& run, const api::RemoveImagesResponse& removed) {
  for (const std::string& name : removed.names()) {
    run.out += "Untagged: " + DisplayName(name) + "\n";
  }
  for (const std::string& id : removed.ids()) run.out += "Deleted: " + OneLine(id) + "\n";
}

Status Remove(Invocation& run) {
  return run.ForEach("image name or ID missing", [&run](const std::string& image) -> Status {
    api::RemoveImageRequest request;
    request.set_image(image);
    request.set_force(run.flags.Bool("force"));
    SWARM_ASSIGN_OR_RETURN(const auto removed,
                           Call<api::RemoveImagesResponse>(run, "RemoveImage", request));
    ShowRemoved(run, removed);
    return Status::Ok();
  });
}

Status Prune(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("prune"));
  api::PruneImagesRequest request;
  request.set_all(run.flags.Bool("all"));
  SWARM_ASSIGN_OR_RETURN(const auto removed,
                         Call<api::RemoveImagesResponse>(run, "PruneImages", request));
  ShowRemoved(run, removed);
  run.out += "Total reclaimed space: " + IecBytes(removed.freed_bytes()) + "\n";
  return Status::Ok();
}

}  // namespace

Command ImageCommands() {
  return {
      "image",
      {},
      "",
      "Manage the images of nodes",
      {},
      {{"load",
        {},
        "<file|->",
        "Load an archive of images for all nodes",
        {{"name", 0, FlagKind::kString, "",
          "Name for the archive's only image, in place of its own"}},
        {},
        Load,
        Completes::kFiles,
        "The archive is from `docker save` or in the OCI layout, and may be compressed.\n"
        "A loaded name takes precedence over a registry's until it is removed."},
       {"ls", {}, "", "List images and the nodes that have them", ListFlags(""), {}, List},
       {"prune",
        {},
        "",
        "Remove unused images from all nodes",
        {{"all", 'a', FlagKind::kBool, "", "Also remove loaded images that no service names"}},
        {},
        Prune},
       {"remove",
        {"rm"},
        "<name|ID>...",
        "Remove images from all nodes",
        {{"force", 'f', FlagKind::kBool, "", "Also if a service names it; its tasks keep running"}},
        {},
        Remove}},
      nullptr};
}

}  // namespace swarm::ctl
