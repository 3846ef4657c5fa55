#include "monitoring/board.h"

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "monitoring/usage.h"
#include "nodes/node_summary.h"
#include "output/display.h"
#include "output/table.h"
#include "output/words.h"
#include "plugin_list/plugin_list.h"
#include "services/service_summary.h"
#include "tasks/task_reason.h"
#include "tasks/task_table.h"
#include "volumes/verdicts.h"

namespace swarm::ctl {
namespace {

constexpr const char* kReversed = "\x1b[7m";
constexpr const char* kPlain = "\x1b[0m";
constexpr const char* kNames[] = {"Nodes", "Services", "Tasks"};
constexpr const char* kHelp = "q quit  Tab view  s sort  r reverse  a ended tasks  arrows scroll";

const std::vector<std::string>& TitlesOf(std::size_t view) {
  static const std::vector<std::string> kTitles[] = {
      {"Node", "Status", "Availability", "Manager", "Running", "Address"},
      {"Service", "Replicas", "Update", "Image", "Problem"},
      {"Task", "State", "Since", "Node", "Problem"}};
  return kTitles[view];
}

// The columns that give up their space first on a narrow terminal.
const std::vector<std::string> kExpendable = {"Address", "Image"};

// Pads a number with zeros, so that the texts sort like the numbers.
std::string Padded(std::int64_t number) {
  char text[32];
  std::snprintf(text, sizeof text, "%020lld", static_cast<long long>(number));
  return text;
}

// Removes and returns the first key of `keys`: a character, or a sequence such as "\x1b[A".
std::string TakeKey(std::string& keys) {
  std::size_t size = 1;
  if (keys[0] == '\x1b' && keys.size() > 2 && (keys[1] == '[' || keys[1] == 'O')) {
    size = 3;
    while (size < keys.size() && (keys[size - 1] < '@' || keys[size - 1] > '~')) ++size;
  }
  std::string out = keys.substr(0, size);
  keys.erase(0, size);
  return out;
}

template <class Object>
void Put(const pb::WatchMessage::Event& event, const Object& object,
         std::map<std::string, Object>* into) {
  if (event.action() == pb::WATCH_ACTION_REMOVE) {
    into->erase(object.id());
    return;
  }
  Object& there = (*into)[object.id()];
  // An event may arrive after a newer version of the object was fetched.
  if (object.meta().version().index() >= there.meta().version().index()) there = object;
}

// Copies the manager status from the known node. Only ListNodes fills that status in; an event
// carries the node as it is stored.
pb::Node WithManagerStatus(pb::Node node, const std::map<std::string, pb::Node>& known) {
  const auto before = known.find(node.id());
  if (before != known.end() && before->second.has_manager_status() && !node.has_manager_status() &&
      node.role() == pb::MANAGER) {
    *node.mutable_manager_status() = before->second.manager_status();
  }
  return node;
}

}  // namespace

void Board::Apply(const Feed::News& news) {
  if (news.anew) {
    nodes_.clear();
    services_.clear();
    tasks_.clear();
    summary_.reset();
  }
  for (const Feed::Change& change : news.changes) {
    const pb::Object& object = change.event.object();
    if (object.has_node()) Put(change.event, WithManagerStatus(object.node(), nodes_), &nodes_);
    if (object.has_service()) Put(change.event, object.service(), &services_);
    if (object.has_task()) Put(change.event, object.task(), &tasks_);
  }
}

void Board::SetSummary(const ::swarmd::v1::GetTaskSummaryResponse& summary) {
  summary_ = summary;
  tasks_.clear();
  for (const pb::Task& task : summary.sample()) tasks_[task.id()] = task;
}

Board::Counts Board::counts() const {
  Counts out;
  if (summary_) {
    for (const auto& row : summary_->services()) {
      out.running += row.running();
      out.tasks += row.tasks();
    }
    for (const auto& row : summary_->nodes()) out.nodes[row.node_id()] = row.running();
    return out;
  }
  out.tasks = tasks_.size();
  for (const auto& [id, task] : tasks_) {
    if (!IsUp(task.node_id()) || task.status().state() != pb::RUNNING) continue;
    ++out.nodes[task.node_id()];
    ++out.running;
  }
  return out;
}

std::string Board::SampleNote() const {
  const std::uint64_t all = counts().tasks;
  if (all <= tasks_.size()) return "";
  return "a sample of " + std::to_string(tasks_.size()) + " of " + std::to_string(all) + " tasks";
}

Board::Row Board::UsageCells(const ::swarmd::v1::UsageFigures& usage, bool partial) {
  // Sort the highest figure first, and unknown figures last.
  constexpr std::int64_t kTop = std::int64_t{1} << 62;
  const auto order = [](bool known, double value) {
    return Padded(known ? kTop - 1 - static_cast<std::int64_t>(std::clamp(value, 0.0, 1e18))
                        : kTop);
  };
  return {{CpuUsageText(usage, partial), order(usage.has_cpus(), usage.cpus() * 1e6)},
          {MemoryUsageText(usage, partial),
           order(usage.has_memory_bytes(), static_cast<double>(usage.memory_bytes()))}};
}

void Board::SetUsage(const ::swarmd::v1::GetUsageResponse& usage) {
  auto& cells = usage_.emplace();
  node_usage_.clear();
  for (const auto& row : usage.nodes()) {
    cells[row.node_id()] = UsageCells(row.machine(), false);
    node_usage_[row.node_id()] = row;
  }
  for (const auto& row : usage.services()) {
    cells[row.service_id()] = UsageCells(row.usage(), IsPartial(row));
  }
  for (const auto& row : usage.tasks()) cells[row.task_id()] = UsageCells(row.usage(), false);
}

Board::Row Board::WithUsage(Row row, const std::string& id) const {
  if (!usage_) return row;
  const auto found = usage_->find(id);
  const Row cells = found != usage_->end() ? found->second : UsageCells({}, false);
  row.insert(row.end() - 1, cells.begin(), cells.end());
  return row;
}

std::vector<std::string> Board::Titles(std::size_t view) const {
  std::vector<std::string> titles = TitlesOf(view);
  if (usage_) titles.insert(titles.end() - 1, {"CPU", "Memory"});
  if (static_cast<View>(view) != View::kNodes) return titles;
  if (KnowsDisks()) titles.insert(titles.end() - 1, "Disk Free");
  if (CountImpairedNodes() > 0) titles.emplace_back("Problem");
  return titles;
}

const ::swarmd::v1::NodeUsage& Board::UsageOfNode(const std::string& id) const {
  const auto found = node_usage_.find(id);
  return found != node_usage_.end() ? found->second : ::swarmd::v1::NodeUsage::default_instance();
}

std::size_t Board::CountImpairedNodes() const {
  return static_cast<std::size_t>(std::ranges::count_if(nodes_, [this](const auto& node) {
    return !ErrorsOf(node.second, UsageOfNode(node.first)).empty();
  }));
}

bool Board::KnowsDisks() const {
  return std::ranges::any_of(node_usage_, [](const auto& node) { return node.second.has_disk(); });
}

bool Board::Type(const std::string& keys) {
  for (std::string rest = keys; !rest.empty();) {
    if (!HandleKey(TakeKey(rest))) return false;
  }
  return true;
}

void Board::Switch(std::size_t view) {
  view_ = static_cast<View>(view % kViews);
  sort_column_ = 0;
  first_row_ = 0;
  reversed_ = false;
}

bool Board::HandleKey(const std::string& key) {
  const auto view = static_cast<std::size_t>(view_);
  const auto up = [this](std::size_t rows) { first_row_ -= std::min(first_row_, rows); };
  if (key == "q" || key == "\x03") return false;
  if (key >= "1" && key <= "3") Switch(static_cast<std::size_t>(key[0] - '1'));
  if (key == "\t" || key == "\x1b[C") Switch(view + 1);
  if (key == "\x1b[Z" || key == "\x1b[D") Switch(view + kViews - 1);
  if (key == "s") sort_column_ = (sort_column_ + 1) % Titles(view).size();
  if (key == "r") reversed_ = !reversed_;
  if (key == "a") show_ended_ = !show_ended_;
  if (key == "j" || key == "\x1b[B" || key == "\x1bOB") ++first_row_;
  if (key == "k" || key == "\x1b[A" || key == "\x1bOA") up(1);
  if (key == " " || key == "\x1b[6~") first_row_ += rows_per_page_;
  if (key == "b" || key == "\x1b[5~") up(rows_per_page_);
  if (key == "g" || key == "\x1b[H") first_row_ = 0;
  if (key == "G" || key == "\x1b[F") first_row_ = static_cast<std::size_t>(-1) / 2;
  return true;
}

bool Board::IsUp(const std::string& node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() || found->second.status().state() != pb::NodeStatus::DOWN;
}

std::vector<pb::Task*> Board::SortedTasks() {
  std::vector<pb::Task*> out;
  out.reserve(tasks_.size());
  for (auto& [id, task] : tasks_) out.push_back(&task);
  SortTasks(out);
  return out;
}

std::vector<Board::Row> Board::NodeRows() {
  Counts all = counts();
  // A grant that is limited to stacks gets no task counts per node.
  const bool known = !all.nodes.empty() || all.running == 0;
  const bool disks = KnowsDisks();
  const bool problems = CountImpairedNodes() > 0;
  std::vector<Row> out;
  for (const auto& [id, node] : nodes_) {
    const pb::ManagerStatus& manager = node.manager_status();
    const auto count = static_cast<std::int64_t>(all.nodes[id]);
    out.push_back(WithUsage(
        {plugin_list::NameOf(node),
         pb::NodeStatus::State_Name(node.status().state()),
         pb::NodeSpec::Availability_Name(node.spec().availability()),
         !node.has_manager_status() ? std::string()
         : manager.leader() ? "LEADER"
                            : pb::RaftMemberStatus::Reachability_Name(manager.reachability()),
         {known ? std::to_string(count) : "-", Padded(count)},
         node.status().addr()},
        id));
    const auto& usage = UsageOfNode(id);
    Row& row = out.back();
    const auto left =
        usage.has_disk() ? static_cast<std::int64_t>(usage.disk().free_bytes()) : INT64_MAX;
    if (disks) row.insert(row.end() - 1, Cell(DiskFreeText(usage), Padded(left)));
    if (problems) row.emplace_back(Join(ErrorsOf(node, usage), "; "));
  }
  return out;
}

std::vector<Board::Row> Board::ServiceRows(WallTime now) {
  KnownObjects known;
  for (const auto& [id, service] : services_) known.services.push_back(&service);
  for (const auto& [id, task] : tasks_) known.tasks.push_back(&task);
  for (const auto& [id, node] : nodes_) known.nodes.push_back(&node);
  ServiceReports reports = JudgeServices(
      known, summary_ ? *summary_ : ::swarmd::v1::GetTaskSummaryResponse::default_instance(), now);
  for (const auto& notice : notices_.notices()) {
    volumes::AddNotice(notice, &reports[notice.service_id()]);
  }
  std::vector<Row> out;
  for (const auto& [id, service] : services_) {
    const pb::UpdateStatus& update = service.update_status();
    const std::string state = pb::UpdateStatus::UpdateState_Name(update.state());
    out.push_back(
        WithUsage({service.spec().annotations().name(), ReplicasText(service, reports[id].counts),
                   service.has_update_status() ? state : std::string(),
                   service.spec().task().container().image(), reports[id].reason},
                  id));
  }
  return out;
}

std::vector<Board::Row> Board::TaskRows(WallTime now) {
  const std::vector<pb::Task*> tasks = SortedTasks();
  const auto reasons = ReasonsOf(tasks);
  std::vector<Row> out;
  for (const pb::Task* task : tasks) {
    if (!show_ended_ && task->desired_state() > pb::COMPLETE) continue;
    const auto node = nodes_.find(task->node_id());
    const std::string node_name =
        node == nodes_.end() ? task->node_id() : plugin_list::NameOf(node->second);
    // Slot 0 normally means a task of a global service, but the slots of a replicated job begin at
    // 0.
    const auto service = services_.find(task->service_id());
    const bool numbered = task->slot() != 0 || (service != services_.end() &&
                                                service->second.spec().has_replicated_job());
    const std::string place = numbered ? std::to_string(task->slot()) : node_name;
    const auto reason = reasons.find(task->id());
    const WallTime since = ReportedAt(*task);
    out.push_back(
        WithUsage({task->service_annotations().name() + "." + place,
                   {pb::TaskState_Name(task->status().state()), Padded(task->status().state())},
                   {RelativeTime(since, now), Padded((now - since).count())},
                   node_name,
                   reason == reasons.end() ? std::string() : reason->second},
                  task->id()));
  }
  return out;
}

std::vector<Board::Row> Board::Rows(View view, WallTime now) {
  std::vector<Row> out = view == View::kNodes      ? NodeRows()
                         : view == View::kServices ? ServiceRows(now)
                                                   : TaskRows(now);
  const bool current = view == view_;
  // The node view gains and loses columns, so the sort column may be gone.
  if (current && sort_column_ >= Titles(static_cast<std::size_t>(view)).size()) sort_column_ = 0;
  const std::size_t column = current ? sort_column_ : 0;
  std::stable_sort(out.begin(), out.end(), [column](const Row& a, const Row& b) {
    return Precedes(a[column].order, b[column].order);
  });
  if (current && reversed_) std::reverse(out.begin(), out.end());
  return out;
}

std::string Board::Summary() const {
  const auto down = std::count_if(nodes_.begin(), nodes_.end(),
                                  [this](const auto& node) { return !IsUp(node.first); });
  const auto count = [](auto number, const std::string& thing) {
    return std::to_string(number) + " " + thing + (number == 1 ? "" : "s");
  };
  const std::size_t impaired = CountImpairedNodes();
  return count(nodes_.size(), "node") + ", " + std::to_string(down) + " down" +
         (impaired > 0 ? ", " + std::to_string(impaired) + " impaired; " : "; ") +
         count(services_.size(), "service") + "; " + count(counts().running, "task") + " running";
}

std::vector<std::string> Board::ProblemLines(FullScreen::Size size, WallTime now) const {
  constexpr std::size_t kFewestRows = 12;
  std::vector<std::string> out;
  if (size.rows < kFewestRows) return out;
  for (const auto& problem : problems_.problems()) {
    for (const std::string& line : LinesOfProblem(problem, size.columns, now))
      out.push_back(Shortened(line, size.columns));
    if (out.size() <= size.rows / 2) continue;
    out.resize(size.rows / 2);
    out.back() = Shortened("`swarmctl status` has all " + std::to_string(problems_.problems_size()),
                           size.columns);
    break;
  }
  return out;
}

std::vector<std::string> Board::Lines(FullScreen::Size size, WallTime now,
                                      const std::string& note) {
  constexpr std::size_t kHeaderAndFooterLines = 4;  // lines above and below the rows
  const std::vector<std::string> problems = ProblemLines(size, now);
  size.rows -= problems.size();
  const auto view = static_cast<std::size_t>(view_);
  const std::vector<Row> rows = Rows(view_, now);
  rows_per_page_ = std::max(size.rows, kHeaderAndFooterLines + 1) - kHeaderAndFooterLines;
  // The column truncates the advice for a task that waits for a volume, so repeat the first such
  // task's message in full below the rows.
  std::vector<std::string> footer;
  const auto waiting =
      std::ranges::find_if(rows, [](const Row& row) { return WaitsForVolume(row.back().text); });
  if (waiting != rows.end()) {
    WrapReason(OneLine(waiting->front().text + ": " + waiting->back().text),
               static_cast<int>(size.columns), &footer);
    footer.resize(std::min(footer.size(), rows_per_page_ - 1));
    rows_per_page_ -= footer.size();
  }
  first_row_ = std::min(first_row_, rows.size() - std::min(rows.size(), rows_per_page_));
  std::vector<std::string> titles = Titles(view);
  titles[sort_column_] += reversed_ ? " ^" : " v";
  Table table = ListTable();
  table.Header(titles);
  for (std::size_t i = first_row_; i < std::min(rows.size(), first_row_ + rows_per_page_); ++i) {
    std::vector<std::string> cells;
    for (const Cell& cell : rows[i]) cells.push_back(OneLine(cell.text));
    table.Row(cells);
  }
  table.Narrow(size.columns, kExpendable);
  std::vector<std::string> lines = Split(table.Text(), '\n');
  lines.pop_back();
  lines.erase(lines.begin() + 1);  // the line of dashes under the titles
  lines[0].resize(std::max(lines[0].size(), size.columns), ' ');
  lines[0] = kReversed + lines[0] + kPlain;

  std::string views;
  for (std::size_t i = 0; i < kViews; ++i) {
    const std::string name = " " + std::to_string(i + 1) + " " + kNames[i] + " ";
    views += i == view ? kReversed + name + kPlain : name;
  }
  if (const std::string sample = SampleNote(); view_ == View::kTasks && !sample.empty()) {
    constexpr std::size_t kViewsWidth = 32;
    if (kViewsWidth + sample.size() <= size.columns) views += "  " + sample;
  }
  lines.insert(lines.begin(), {Shortened(note.empty() ? Summary() : note, size.columns), views});
  lines.resize(size.rows - 1 - footer.size());
  for (const std::string& line : footer) lines.push_back(Shortened(line, size.columns));
  lines.push_back(Shortened(kHelp, size.columns));
  lines.insert(lines.begin() + 1, problems.begin(), problems.end());
  return lines;
}

std::string Board::Listing(std::size_t width, WallTime now) {
  std::string out;
  for (std::size_t view = 0; view < kViews; ++view) {
    Table table = ListTable();
    table.Header(Titles(view));
    for (const Row& row : Rows(static_cast<View>(view), now)) {
      std::vector<std::string> cells;
      for (const Cell& cell : row) cells.push_back(OneLine(cell.text));
      table.Row(cells);
    }
    table.Fit(width, kExpendable);
    out += (out.empty() ? "" : "\n") + table.Text();
  }
  if (const std::string sample = SampleNote(); !sample.empty()) {
    out += "\nThis is " + sample + "; `swarmctl task ls` lists all.\n";
  }
  return out;
}

}  // namespace swarm::ctl
