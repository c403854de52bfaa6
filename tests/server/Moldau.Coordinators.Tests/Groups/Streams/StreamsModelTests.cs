using CsCheck;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Streams;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Groups.Streams;

/// <summary>
/// Random members, lost responses, crashes and changes of topics. No task is active twice at a time or in one epoch, no process
/// has a task twice, epochs do not go back, and every log can be loaded, also after compaction. CsCheck prints the seed of a failure.
/// </summary>
public sealed class StreamsModelTests
{
    private const int Members = 5;

    private enum Move
    {
        Beat,
        BeatAll,
        LoseResponse,
        Leave,
        LeaveForAWhile,
        Restart,
        Wait,
        AddPartitions,
        DeleteTopic,
        ChangeReplicas,
        FailAppend,
        HoldCommits,
        HoldComputations,
        Release,
        Crash,
    }

    [Theory]
    [InlineData(null)]
    [InlineData("a0JpIFRvGle1")] // A standby became active with a response that was lost, and was then taken for released.
    public void Random_members_never_share_a_task(string? seed) =>
        Gen.Select(Moves, Gen.Int[0, Members - 1], Gen.Int[0, 10_000])
            .Array[20, 150]
            .Sample(moves => new Model(Paces.Draw(moves[0].Item3)).Play(moves), seed: seed, iter: seed is null ? 200 : 1, threads: 1);

    private static Gen<Move> Moves =>
        Gen.Frequency((30, Gen.Const(Move.BeatAll)), (30, Gen.Const(Move.Beat)), (20, Gen.Const(Move.Wait)), (40, Gen.Enum<Move>()));

    private sealed class Model
    {
        private readonly StreamsClient[] clients;
        private ShardDriver driver;
        private int partitions = 4,
            replicas,
            restarts;

        public Model(GroupPace pace)
        {
            var streams = new StreamsGroupConfig
            {
                Of = _ => new StreamsGroupSettings
                {
                    InitialRebalanceDelayMs = 1_000,
                    StandbyReplicas = replicas,
                    Pace = pace,
                },
            };
            driver = new ShardDriver(new GroupConfig { Streams = streams });
            CreateTopics();

            // The first two are threads of one process, and the next two of another one.
            clients =
            [
                .. Enumerable
                    .Range(0, Members)
                    .Select(index => new StreamsClient(driver, $"m{index}", index is 1 or 2 ? $"i{index}" : null)
                    {
                        ProcessId = $"p{index / 2}",
                        Endpoint = index == 0 ? new() { Host = "host", Port = 1 } : null,
                    }),
            ];
        }

        public void Play(IEnumerable<(Move Move, int Index, int Number)> moves)
        {
            foreach (var (move, index, number) in moves)
            {
                Step(move, clients[index], number);
                Check();
            }

            Release();
            Settle();
            CheckLog();
        }

        private void Step(Move move, StreamsClient client, int number)
        {
            switch (move)
            {
                case Move.Beat:
                    Beat(client);
                    break;
                case Move.BeatAll:
                    foreach (StreamsClient each in clients)
                        Beat(each);
                    break;
                case Move.LoseResponse:
                    client.Send(isComplete: number % 2 == 0);
                    break;
                case Move.Leave when driver.CommitsAtOnce:
                    client.Leave();
                    break;
                case Move.LeaveForAWhile when driver.CommitsAtOnce:
                    client.Leave(Array.IndexOf(clients, client) is 1 or 2 ? -2 : -1);
                    Restart(client);
                    break;
                case Move.Restart:
                    Restart(client);
                    break;
                case Move.Wait:
                    driver.Advance(number);
                    break;
                case Move.AddPartitions when partitions < 8:
                    partitions++;
                    CreateTopics();
                    break;
                case Move.DeleteTopic when driver.Cluster.Cluster.Find("app-count-changelog") is not null:
                    driver.Change(driver.Cluster.DeleteTopic("app-count-changelog"));
                    break;
                case Move.ChangeReplicas:
                    replicas = number % 3;
                    break;
                case Move.FailAppend:
                    driver.NextAppend = ErrorCode.NotEnoughReplicas;
                    break;
                case Move.HoldCommits:
                    driver.CommitsAtOnce = false;
                    break;
                case Move.HoldComputations:
                    driver.ComputesAtOnce = false;
                    break;
                case Move.Release:
                    Release();
                    break;
                case Move.Crash:
                    driver = driver.Crash();
                    foreach (StreamsClient each in clients)
                        each.Driver = driver;
                    break;
            }
        }

        private void CreateTopics()
        {
            driver.Change(driver.Cluster.SetTopic("in", partitions));
            driver.Change(driver.Cluster.SetTopic("app-count-changelog", partitions));
        }

        /// <summary>Sends a heartbeat. If it is not answered, the client tells everything with the next one.</summary>
        private void Beat(StreamsClient client)
        {
            ReplyToken token = client.Send();
            if (!driver.IsAnswered(token))
                return;
            int epoch = client.Epoch;
            ErrorCode error = client.Follow(driver.Answer<StreamsHeartbeatAnswer>(token));
            Assert.True(error != ErrorCode.None || client.Epoch >= epoch, $"{client.MemberId} went from {epoch} to {client.Epoch}");
            if (error is ErrorCode.FencedInstanceId or ErrorCode.UnreleasedInstanceId)
                Restart(client);
        }

        private void Restart(StreamsClient client) => (client.MemberId, client.Epoch, client.Owned) = ($"r{++restarts}", 0, []);

        private void Release()
        {
            (driver.NextAppend, driver.CommitsAtOnce, driver.ComputesAtOnce) = (ErrorCode.None, true, true);
            driver.Commit();
            driver.Compute();
        }

        /// <summary>What a client runs is its own, unless it has been removed from the group and does not know yet.</summary>
        private void Check()
        {
            if (driver.Shard.Directory.Find("g") is not StreamsGroup group)
                return;
            CheckHolders(group);
            foreach (StreamsClient client in clients)
            {
                if (client.Epoch == 0 || group.Find(client.MemberId) is not { IsAway: false } member)
                    continue;
                Assert.Subset(member.Tasks.Held.Where(IsActive).ToHashSet(), client.Owned.Where(IsActive).ToHashSet());

                // A replica may have become active with a response that was lost.
                Assert.Subset(member.Tasks.Held.Select(IdOf).ToHashSet(), client.Owned.Select(IdOf).ToHashSet());
            }
        }

        private static void CheckHolders(StreamsGroup group)
        {
            TaskInRole[] active = [.. group.Members().SelectMany(static member => member.Tasks.Held).Where(IsActive)];
            Assert.Equal(active.Length, active.Distinct().Count());
        }

        /// <summary>No two members run a task in the same epoch, not even one after the other.</summary>
        private static void CheckEpochs(StreamsGroup group, Dictionary<(TaskId, int), string> owners)
        {
            foreach (StreamsMember member in group.Members().Where(static member => member.Tasks.Epoch > 0))
            {
                // A static member may return with another id.
                string owner = member.InstanceId ?? member.Id;
                foreach (TaskId task in member.Tasks.Held.Where(IsActive).Select(IdOf))
                {
                    if (!owners.TryAdd((task, member.Tasks.Epoch), owner))
                        Assert.Equal(owners[(task, member.Tasks.Epoch)], owner);
                }
            }
        }

        private static bool IsActive(TaskInRole task) => task.Role == TaskRole.Active;

        private static TaskId IdOf(TaskInRole task) => task.Task;

        private void Settle()
        {
            // Sessions of members that have been restarted end first.
            CreateTopics();
            for (int i = 0; i < 40; i++)
                Round();
            string before = driver.Durable();
            Round();
            Assert.Equal(before, driver.Durable());
            TaskId[] active = [.. clients.SelectMany(static client => client.Owned).Where(IsActive).Select(IdOf)];
            Assert.Equal(Enumerable.Range(0, partitions).Select(static partition => new TaskId("0", partition)), active.Order(ByPartition));
            foreach (IGrouping<string, StreamsClient> process in clients.GroupBy(static client => client.ProcessId))
            {
                TaskId[] held = [.. process.SelectMany(static client => client.Owned).Select(IdOf)];
                Assert.Equal(held.Length, held.Distinct().Count());
            }

            Assert.Equal(partitions * (1 + replicas), clients.Sum(static client => client.Owned.Count));
        }

        private static Comparer<TaskId> ByPartition => Comparer<TaskId>.Create(static (one, other) => one.Partition - other.Partition);

        private void Round()
        {
            foreach (StreamsClient client in clients)
                Beat(client);
            Check();
            driver.Advance(2_500);
        }

        /// <summary>Loads the log record by record, and compacted up to each of its records.</summary>
        private void CheckLog()
        {
            string expected = driver.Durable();
            Assert.Equal(expected, driver.Reload().Durable());
            var shard = new GroupShard(driver.Config, driver.Cluster);
            var owners = new Dictionary<(TaskId, int), string>();
            foreach (LogRecord record in driver.Log)
            {
                shard.Replay(record.Offset, ProducerId.None, ShardDriver.Codec.Decode(record.Key, record.Value)!.Value);
                if (shard.Directory.Find("g") is not StreamsGroup group)
                {
                    // The epochs of a group that was deleted begin again.
                    owners.Clear();
                    continue;
                }

                CheckHolders(group);
                CheckEpochs(group, owners);
            }

            int step = Math.Max(1, driver.Log.Count / 10);
            for (int end = 0; end <= driver.Log.Count; end += step)
                Assert.Equal(expected, driver.Load(Compact(end)).Durable());
        }

        private List<LogRecord> Compact(int end)
        {
            Dictionary<string, long> last = driver
                .Log.Take(end)
                .GroupBy(static record => Convert.ToHexString(record.Key))
                .ToDictionary(static key => key.Key, static key => key.Max(static record => record.Offset));
            return
            [
                .. driver.Log.Where(record =>
                    record.Offset >= end || (last[Convert.ToHexString(record.Key)] == record.Offset && record.Value is not null)
                ),
            ];
        }
    }
}
