// swarmctl volume: copy, export, import, move.
#include "storage/volume_transfers.h"

#include <absl/strings/str_cat.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/fd.h"
#include "cli/errors.h"
#include "cli/interrupt_note.h"
#include "cli/registration.h"
#include "image/calls.h"
#include "manager/resolve.h"
#include "output/meter.h"
#include "output/words.h"
#include "stacks/short_names.h"
#include "storage/archive_output.h"
#include "swarmd/v1/local_volumes.calls.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::ImportLocalVolumeRequest;
using ::swarmd::v1::VolumeTransfer;

// The longest time between two checks for Ctrl-C.
constexpr std::chrono::milliseconds kTransferTick{100};

// Runs a call that streams VolumeTransfer messages, and shows its progress on standard error.
// Destroying the object aborts the transfer.
class TransferCall {
 public:
  // `output` receives the archive of an export.
  TransferCall(Invocation& run, const std::string& volume, Answers answers,
               ArchiveOutput* output = nullptr)
      : run_(run), answers_(std::move(answers)), output_(output), meter_(run, volume) {}

  // Handles the next response, if it comes within `timeout`.
  Status Poll(Duration timeout) {
    // A write to a pipe can block forever, so in that case Ctrl-C is not caught and ends the
    // program.
    const bool catches_interrupt = output_ == nullptr || output_->is_file();
    if (catches_interrupt && !run_.environment.pause(Duration::zero())) {
      return {Code::kCancelled, "interrupted"};
    }
    if (ended_ || !answers_.Wait(timeout)) return Status::Ok();
    const Answers::Message message = answers_.Next();
    if (!message.ok()) return message.status();
    ended_ = !*message;
    if (ended_) return Status::Ok();
    SWARM_ASSIGN_OR_RETURN(const auto response, (*message)->As<VolumeTransfer>());
    if (!response->warning().empty()) {
      meter_.Erase();
      run_.Warn(response->warning());
      run_.Flush();
    }
    if (response->step() == VolumeTransfer::DONE) copy_ = response->volume();
    Advance(response->step(), response->copied_bytes(), response->expected_bytes());
    return output_ != nullptr ? output_->Write(response->data()) : Status::Ok();
  }

  // Waits for the end, and returns the copy that was read or written.
  Result<LocalVolume> Finish() {
    Status status;
    while (status.ok() && !ended_) status = Poll(kTransferTick);
    meter_.Erase();
    SWARM_RETURN_IF_ERROR(status);
    if (!copy_)
      return Status(Code::kUnavailable,
                    "the leader closed the connection before the transfer was complete");
    return *copy_;
  }

  void Advance(VolumeTransfer::Step step, std::uint64_t copied, std::uint64_t expected) {
    if (expected > 0) expected_ = expected;
    if (step == VolumeTransfer::COPYING && copied > 0) meter_.Bytes(copied, expected_);
    if (step == VolumeTransfer::STOPPING) meter_.Step("stopping the tasks that use the volume");
    if (step == VolumeTransfer::VERIFYING) meter_.Step("verifying");
  }

 private:
  Invocation& run_;
  Answers answers_;
  ArchiveOutput* const output_;
  Meter meter_;
  std::uint64_t expected_ = 0;
  std::optional<LocalVolume> copy_;
  bool ended_ = false;
};

// Returns whether the leader may have finished although the call has failed.
bool IsOutcomeUnknown(const Status& status) {
  return status.code() == Code::kUnavailable || status.code() == Code::kCancelled ||
         status.code() == Code::kDeadlineExceeded || status.code() == Code::kAborted;
}

Status WithStateIfInterrupted(const Status& error, const std::string& state) {
  if (error.code() != Code::kCancelled) return error;
  return error.WithMessage(error.message() + ": " + Escaped(state));
}

// Returns a text such as "Moved data (12 MiB) to node w1."
std::string TransferResult(const char* verb, const LocalVolume& copy, const char* direction) {
  const NodeVolume& volume = copy.volume();
  const std::string size =
      volume.has_size() ? " (" + IecBytes(volume.size().disk_bytes()) + ")" : "";
  return Escaped(absl::StrCat(verb, " ", volume.name(), size, " ", direction, " node ",
                              HostOfCopy(copy))) +
         ".\n";
}

Status ExportVolume(Invocation& run) {
  if (run.arguments.size() != 2) {
    return run.Misused("name the volume, then the file to write, or - for standard output");
  }
  SWARM_ASSIGN_OR_RETURN(const std::string name, NamedVolume(run, run.arguments[0]));
  ArchiveOutput output;
  SWARM_RETURN_IF_ERROR(output.Open(run.arguments[1]));
  swarmd::v1::ExportLocalVolumeRequest request;
  request.set_name(name);
  request.set_stop(run.flags.Bool("stop"));
  SWARM_ASSIGN_OR_RETURN(*request.mutable_node_id(), NodeOfCopy(run, "node"));
  SWARM_ASSIGN_OR_RETURN(
      Answers answers,
      run.client.Open(swarmd::v1::LocalVolumes::kExportLocalVolume, std::move(request)));
  const std::string state =
      "volume " + name + " is unchanged, and " +
      (output.is_file() ? "no file was written" : "the archive is incomplete") +
      "; run the command again to export it";
  std::optional<InterruptNote> note;
  if (!output.is_file()) note.emplace(run, state);
  auto exported = TransferCall(run, name, std::move(answers), &output).Finish();
  if (!exported.ok()) return WithStateIfInterrupted(exported.status(), state);
  LocalVolume& copy = *exported;
  SWARM_RETURN_IF_ERROR(output.Commit());
  // An export does not measure the volume, so its size may be old.
  copy.mutable_volume()->clear_size();
  run.err += TransferResult("Exported", copy, "from");
  return Status::Ok();
}

struct ArchiveInput {
  std::string name;
  base::Fd fd;
  std::uint64_t size = 0;  // 0 if unknown
};

Result<ArchiveInput> OpenArchiveInput(const std::string& path) {
  const bool piped = path == "-";
  ArchiveInput input{piped ? "standard input" : path,
                     base::Fd(piped ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                    : open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY))};
  if (!input.fd) return CannotRead(input.name);
  if (isatty(input.fd.get()) != 0) {
    return Bad(input.name +
               " is a terminal\nhint: name the archive's file, or pipe the archive in");
  }
  std::error_code error;
  const std::uint64_t size = piped ? 0 : std::filesystem::file_size(path, error);
  if (!error) input.size = size;
  return input;
}

// Returns "" at the end of the input. While waiting for input, polls `call`, unless that is null.
Result<std::string> ReadArchivePiece(const ArchiveInput& input, TransferCall* call) {
  constexpr std::size_t kMostBytes = std::size_t{255} * 1024;
  for (std::string piece(kMostBytes, '\0');;) {
    pollfd readable{input.fd.get(), POLLIN, 0};
    const bool ready = poll(&readable, 1, static_cast<int>(kTransferTick.count())) > 0;
    // Poll after the wait, because Ctrl-C also kills the pipe's writer, and that must not be
    // mistaken for the end of the input.
    if (call != nullptr) SWARM_RETURN_IF_ERROR(call->Poll(Duration::zero()));
    if (!ready) continue;
    const ssize_t size = read(input.fd.get(), piece.data(), piece.size());
    if (size < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (size < 0) return CannotRead(input.name);
    piece.resize(static_cast<std::size_t>(size));
    return piece;
  }
}

// Waits until the request is sent, so that memory use does not grow with the archive.
Status SendImportRequest(ImportLocalVolumeRequest request, ClientStream& stream,
                         TransferCall& call) {
  const auto sent = std::make_shared<Mailbox<bool>>();
  stream.Send(Payload::Of(std::move(request)), [sent](bool ok) { sent->Put(ok); });
  while (!sent->Wait(kTransferTick)) SWARM_RETURN_IF_ERROR(call.Poll(Duration::zero()));
  return sent->Take() ? Status::Ok() : call.Finish().status();
}

Status SendImportPieces(const ArchiveInput& input, std::string piece, ClientStream& stream,
                        TransferCall& call) {
  for (std::uint64_t sent = 0; !piece.empty();) {
    sent += piece.size();
    ImportLocalVolumeRequest request;
    request.mutable_data()->swap(piece);
    SWARM_RETURN_IF_ERROR(SendImportRequest(std::move(request), stream, call));
    call.Advance(VolumeTransfer::COPYING, sent, input.size);
    SWARM_ASSIGN_OR_RETURN(piece, ReadArchivePiece(input, &call));
  }
  return Status::Ok();
}

Status ImportVolume(Invocation& run) {
  if (run.arguments.size() != 2) {
    return run.Misused("name the volume, then the file to read, or - for standard input");
  }
  SWARM_ASSIGN_OR_RETURN(const std::string name, NamedVolume(run, run.arguments[0]));
  SWARM_ASSIGN_OR_RETURN(const ArchiveInput input, OpenArchiveInput(run.arguments[1]));
  ImportLocalVolumeRequest first;
  first.set_name(name);
  first.set_replace(run.flags.Bool("replace"));
  first.set_stop(run.flags.Bool("stop"));
  // A removed node is allowed here: it identifies the copy that the archive replaces.
  const Result<std::string> node = NodeForNewCopy(run, "node");
  if (node.status().code() != Code::kNotFound) SWARM_RETURN_IF_ERROR(node.status());
  first.set_node_id(node.ok() ? *node : run.flags.String("node"));
  // Read the first piece before the call, so that no task is stopped for a pipe whose writer has
  // failed.
  SWARM_ASSIGN_OR_RETURN(std::string piece, ReadArchivePiece(input, nullptr));
  if (piece.empty()) return Bad(input.name + " is empty; the volume needs a tar archive");

  SWARM_ASSIGN_OR_RETURN(const auto stream,
                         run.client.OpenStream(swarmd::v1::LocalVolumes::kImportLocalVolume.path));
  TransferCall call(run, name, Answers(stream));
  Status sent = SendImportRequest(std::move(first), *stream, call);
  if (sent.ok()) sent = SendImportPieces(input, std::move(piece), *stream, call);
  SWARM_RETURN_IF_ERROR(WithStateIfInterrupted(
      sent, "volume " + name + " is unchanged; run the command again to import the archive"));
  ImportLocalVolumeRequest last;
  last.set_end_of_input(true);
  SWARM_RETURN_IF_ERROR(SendImportRequest(std::move(last), *stream, call));
  stream->CloseSend();
  const auto copy = call.Finish();
  if (IsOutcomeUnknown(copy.status())) {
    run.Warn("the import is either complete or has changed nothing; see `swarmctl volume inspect " +
             name + "`");
  }
  if (copy.ok()) run.out += TransferResult("Imported", *copy, "on");
  if (copy.ok() && copy->volume().has_size() && copy->volume().size().disk_bytes() == 0)
    run.Warn(
        "the archive contains no data; if that is a mistake, import the correct archive with "
        "--replace");
  return copy.status();
}

Status MoveVolume(Invocation& run) {
  if (run.arguments.size() != 2) return run.Misused("name the volume, then the node to move it to");
  swarmd::v1::MoveLocalVolumeRequest request;
  SWARM_ASSIGN_OR_RETURN(*request.mutable_name(), NamedVolume(run, run.arguments[0]));
  SWARM_ASSIGN_OR_RETURN(const pb::Node target, FindNode(run.client, run.arguments[1]));
  request.set_target_node_id(target.id());
  SWARM_ASSIGN_OR_RETURN(*request.mutable_node_id(), NodeOfCopy(run, "from"));
  return MoveLocalVolume(run, request);
}

Status CopyVolume(Invocation& run) {
  if (run.arguments.size() != 2)
    return run.Misused("name the source volume or folder, then the destination volume");
  swarmd::v1::CopyLocalVolumeRequest request;
  SWARM_ASSIGN_OR_RETURN(*request.mutable_name(), NamedVolume(run, run.arguments[0]));
  SWARM_ASSIGN_OR_RETURN(*request.mutable_target_name(), NamedVolume(run, run.arguments[1]));
  const std::string name = request.name();
  request.set_replace(run.flags.Bool("replace"));
  request.set_stop(run.flags.Bool("stop"));
  SWARM_ASSIGN_OR_RETURN(*request.mutable_node_id(), NodeOfCopy(run, "from"));
  SWARM_ASSIGN_OR_RETURN(
      Answers answers,
      run.client.Open(swarmd::v1::LocalVolumes::kCopyLocalVolume, std::move(request)));
  const auto copy = TransferCall(run, name, std::move(answers)).Finish();
  if (IsOutcomeUnknown(copy.status()))
    run.Warn("the copy is either complete or has changed nothing; repeat it with --replace");
  if (copy.ok()) run.out += TransferResult("Copied to", *copy, "on");
  return copy.status();
}

FlagSpec SourceNodeFlag() {
  FlagSpec from = VolumeNodeFlag("Node to use, if the volume exists on several nodes", "from");
  from.aliases = {"node"};
  return from;
}

FlagSpec ReplaceContentsFlag() {
  return {"replace", 0, FlagKind::kBool, "", "Replace the contents of an existing volume"};
}

FlagSpec StopUsersFlag() {
  return {"stop", 0, FlagKind::kBool, "",
          "Stop the tasks that use the volume until the command has finished"};
}

}  // namespace

Status MoveLocalVolume(Invocation& run, const swarmd::v1::MoveLocalVolumeRequest& request) {
  SWARM_ASSIGN_OR_RETURN(Answers answers,
                         run.client.Open(swarmd::v1::LocalVolumes::kMoveLocalVolume,
                                         swarmd::v1::MoveLocalVolumeRequest(request)));
  const auto copy = TransferCall(run, request.name(), std::move(answers)).Finish();
  if (IsOutcomeUnknown(copy.status())) {
    run.Warn("the move is either complete or has changed nothing; `swarmctl volume inspect " +
             request.name() +
             "` shows the current copy, and lists any retained copy as \"set aside\"");
  }
  if (copy.ok()) run.out += TransferResult("Moved", *copy, "to");
  run.Flush();
  return copy.status();
}

namespace {

Command ExportVolumeCommand() {
  return {
      "export",
      {},
      "<volume name> <file>",
      "Write a local volume to a tar archive",
      {VolumeNodeFlag("Node to use, if the volume exists on several nodes"), StopUsersFlag()},
      {},
      ExportVolume,
      Completes::kLocalVolumes,
      "With - as the file, the archive goes to standard output. The file appears only when it is\n"
      "complete, and only its owner can read it. Tasks that write to the volume are paused "
      "briefly,\n"
      "so that the archive is consistent. If they cannot be paused, the command warns; --stop\n"
      "always gives a consistent archive.",
      kAnyNumber,
      Completes::kFiles};
}

const RegisteredCommand kExportVolumeCommand(ExportVolumeCommand, {.group = "volume"});

Command ImportVolumeCommand() {
  return {
      "import",
      {},
      "<volume name> <file>",
      "Fill a local volume from a tar archive",
      {VolumeNodeFlag("Node for the volume (default: its current node, or else any suitable node)"),
       ReplaceContentsFlag(), StopUsersFlag()},
      {},
      ImportVolume,
      Completes::kLocalVolumes,
      "With - as the file, the archive is read from standard input. Nothing changes unless the\n"
      "whole archive arrives. If the volume's node is lost, the imported copy replaces the lost\n"
      "copy, and the tasks that wait for the volume start.",
      kAnyNumber,
      Completes::kFiles};
}

const RegisteredCommand kImportVolumeCommand(ImportVolumeCommand, {.group = "volume"});

Command CopyVolumeCommand() {
  return {"copy",
          {"cp"},
          "<volume name or folder> <volume name>",
          "Copy a local volume or a node's folder into a volume",
          {SourceNodeFlag(), ReplaceContentsFlag(), StopUsersFlag()},
          {},
          CopyVolume,
          Completes::kLocalVolumes,
          "The source can be anything that `swarmctl volume ls` lists, and is not changed. A new "
          "volume\n"
          "is created on the source's node. To restore a retained (\"set aside\") copy of a "
          "volume, give\n"
          "the volume's name twice."};
}

const RegisteredCommand kCopyVolumeCommand(CopyVolumeCommand, {.group = "volume"});

Command MoveVolumeCommand() {
  return {
      "move",
      {},
      "<volume name> <node>",
      "Move a local volume and its tasks to another node",
      {SourceNodeFlag()},
      {},
      MoveVolume,
      Completes::kLocalVolumes,
      "Copies the volume, stops its tasks, copies the last changes, verifies, deletes the old\n"
      "copy, and starts the tasks on the new node. The other volumes of those tasks move too. If\n"
      "the move fails or is interrupted, exactly one complete copy remains the current copy.",
      kAnyNumber,
      Completes::kNodes};
}

const RegisteredCommand kMoveVolumeCommand(MoveVolumeCommand, {.group = "volume"});

}  // namespace
}  // namespace swarm::ctl
