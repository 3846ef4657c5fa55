#include "notify/notify_commands.h"

#include <string>
#include <vector>

#include "cli/credentials.h"
#include "output/listing.h"
#include "swarmd/v1/notifications.pb.h"

namespace swarm::ctl {
namespace {

template <class Response, class Request>
Result<Response> CallNotifications(Invocation& run, const std::string& method,
                                   const Request& request) {
  auto answer = run.client.CallService<Response>("/swarmd.v1.Notifications/" + method, request);
  if (answer.status().code() != Code::kUnimplemented) return answer;
  return Status(Code::kFailedPrecondition,
                "this manager or the leader sends no notifications\nboth must be swarmd 0.3 or "
                "later, with {use: notify} or {use: defaults} in plugins.components, and "
                "without another plugin named notify in plugins.path");
}

Result<std::string> ReceiverUrl(Invocation& run) {
  const bool has_argument = run.arguments.size() > 1;
  if (has_argument == run.flags.Given("file")) {
    return run.Misused(
        "give the URL once: as an argument, with --file, or as - for standard input");
  }
  if (has_argument && run.arguments[1] != "-") return run.arguments[1];
  const std::string path = has_argument ? "-" : run.flags.String("file");
  if (path == "-") return ReadSecret(run, "URL: ");
  const auto text = run.environment.read(path);
  if (!text.ok()) return text.status().WithContext("cannot read the file of --file");
  SWARM_ASSIGN_OR_RETURN(const std::string decoded, DecodeCredential(*text, path));
  return Trim(decoded);
}

Status AddReceiver(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("the receiver's name is missing");
  if (run.arguments.size() > 2) return run.Misused("add takes a name and one URL");
  swarmd::v1::AddReceiverRequest request;
  request.set_name(run.arguments[0]);
  SWARM_ASSIGN_OR_RETURN(*request.mutable_url(), ReceiverUrl(run));
  SWARM_RETURN_IF_ERROR(
      CallNotifications<swarmd::v1::Receiver>(run, "AddReceiver", request).status());
  run.out += request.name() + "\n";
  run.err += "To send it a message now, run `swarmctl notify test " + request.name() + "`.\n";
  return Status::Ok();
}

std::vector<std::string> ReceiverRow(const Invocation& run, const swarmd::v1::Receiver& receiver) {
  const bool delivered = receiver.has_last_delivery_at();
  const char* good_state = delivered ? "ok" : "untried";
  return {receiver.name(),
          receiver.failing() ? "failing" : good_state,
          std::to_string(receiver.waiting()),
          delivered ? RelativeTime(receiver.last_delivery_at(), run.now) : "never",
          receiver.created_by(),
          receiver.has_last_error_at()
              ? RelativeTime(receiver.last_error_at(), run.now) + ": " + receiver.last_error()
              : ""};
}

Status ListReceivers(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(auto found, CallNotifications<swarmd::v1::ListReceiversResponse>(
                                         run, "ListReceivers", swarmd::v1::ListReceiversRequest()));
  SortByName(found.mutable_receivers(), [](const auto& receiver) { return receiver.name(); });
  if (form == Form::kJson) {
    ShowJson(run, found.receivers());
  } else if (form == Form::kIds) {
    for (const auto& receiver : found.receivers()) run.out += Escaped(receiver.name()) + "\n";
  } else {
    ShowRows(run, form, found.receivers(), ListTable(),
             {"Name",
              "State",
              "Waiting",
              "Last Delivery",
              {"By", Column::Use::kExpendable},
              "Last Error"},
             [&run](const auto& receiver) { return ReceiverRow(run, receiver); });
  }
  return Status::Ok();
}

// Prints each name with `done` behind it.
Status CallForReceivers(Invocation& run, const std::string& method, const std::string& done) {
  return run.ForEach("the receiver's name is missing", [&](const std::string& name) -> Status {
    swarmd::v1::ReceiverRequest request;
    request.set_name(name);
    SWARM_RETURN_IF_ERROR(CallNotifications<swarmd::v1::Receiver>(run, method, request).status());
    run.out += name + done + "\n";
    return Status::Ok();
  });
}

Status TestReceivers(Invocation& run) {
  return CallForReceivers(run, "TestReceiver", " has taken the message");
}

Status RemoveReceivers(Invocation& run) { return CallForReceivers(run, "RemoveReceiver", ""); }

}  // namespace

Command NotifyCommands() {
  FlagSpec file{"file", 'f', FlagKind::kString, "", "Read the URL from this file"};
  file.completes = Completes::kFiles;
  return {"notify",
          {},
          "",
          "Be told in a chat when something fails",
          {},
          {{"add",
            {},
            "<name> [<url>|-]",
            "Add a webhook that gets notifications",
            {file},
            {},
            AddReceiver,
            Completes::kNothing,
            "The leader posts JSON with the field \"text\", which Slack and Mattermost take, and\n"
            "Discord if the URL ends with /slack. The URL is a secret, and is never shown again.\n"
            "With -, it is read from standard input, which keeps it out of the shell's history."},
           {"ls",
            {"list"},
            "",
            "List receivers, with their last delivery and error",
            ListFlags(""),
            {},
            ListReceivers},
           {"remove", {"rm"}, "<name>...", "Remove receivers", {}, {}, RemoveReceivers},
           {"test", {}, "<name>...", "Have the leader send a message now", {}, {}, TestReceivers}},
          nullptr};
}

}  // namespace swarm::ctl
