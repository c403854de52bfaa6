using CsCheck;
using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Consumer;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Consumer;

/// <summary>
/// Random members of both protocols, lost responses, crashes and changes of topics. No partition has two owners at a time or in one epoch,
/// epochs do not go back, and every log can be loaded, also after compaction. CsCheck prints the seed of a failure.
/// </summary>
public sealed class ConsumerModelTests
{
    private const int Members = 5,
        ClassicMembers = 2;

    private enum Move
    {
        Beat,
        BeatAll,
        LoseResponse,
        Leave,
        LeaveForAWhile,
        Restart,
        Subscribe,
        Wait,
        ChangeTopic,
        DeleteTopic,
        StepClassic,
        LeaveClassic,
        FailAppend,
        HoldCommits,
        HoldComputations,
        Release,
        Crash,
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Random_members_never_share_a_partition(bool hasClassicMembers) =>
        Gen.Select(Moves(hasClassicMembers), Gen.Int[0, Members - 1], Gen.Int[0, 10_000])
            .Array[20, 150]
            .Sample(
                moves =>
                    new Model(hasClassicMembers, Paces.Draw(moves[0].Item3)).Play(
                        moves.Select(static move => (move.Item1, move.Item2, move.Item3))
                    ),
                iter: 200,
                threads: 1
            );

    private static Gen<Move> Moves(bool hasClassicMembers) =>
        Gen.Frequency((30, Gen.Const(Move.BeatAll)), (30, Gen.Const(Move.Beat)), (20, Gen.Const(Move.Wait)), (40, Gen.Enum<Move>()))
            .Where(move => hasClassicMembers || move is not (Move.StepClassic or Move.LeaveClassic));

    private sealed class Model
    {
        private readonly bool hasClassicMembers;
        private readonly ConsumerClient[] clients;
        private readonly ClassicClient[] classics;
        private ShardDriver driver;
        private int restarts;

        public Model(bool hasClassicMembers, GroupPace pace)
        {
            driver = new ShardDriver(Paces.Config(pace));
            this.hasClassicMembers = hasClassicMembers;
            driver.Cluster.SetTopic("in", 5);
            driver.Cluster.SetTopic("more", 2);
            clients =
            [
                .. Enumerable.Range(0, Members).Select(index => new ConsumerClient(driver, $"m{index}", index < 2 ? $"i{index}" : null)),
            ];
            classics = [.. Enumerable.Range(0, ClassicMembers).Select(_ => new ClassicClient(driver))];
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

        private void Step(Move move, ConsumerClient client, int number)
        {
            ClassicClient classic = classics[number % ClassicMembers];
            switch (move)
            {
                case Move.Beat:
                    Beat(client);
                    break;
                case Move.BeatAll:
                    foreach (ConsumerClient each in clients)
                        Beat(each);
                    break;
                case Move.LoseResponse:
                    client.Send(isComplete: number % 2 == 0);
                    break;
                case Move.Leave:
                    Ask(() => client.Leave());
                    break;
                case Move.LeaveForAWhile:
                    Ask(() => client.Leave(Array.IndexOf(clients, client) < 2 ? -2 : -1));
                    Restart(client);
                    break;
                case Move.Restart:
                    Restart(client);
                    break;
                case Move.Subscribe:
                    client.Topics = number % 3 == 0 ? ["in", "more"] : ["in"];
                    client.Regex = number % 4 == 0 ? "mor." : "";
                    Beat(client, isComplete: true);
                    break;
                case Move.Wait:
                    driver.Advance(number);
                    break;
                case Move.ChangeTopic:
                    driver.Change(driver.Cluster.SetTopic(number % 2 == 0 ? "in" : "more", 1 + (number % 7)));
                    break;
                case Move.DeleteTopic when driver.Cluster.Cluster.Find("more") is not null:
                    driver.Change(driver.Cluster.DeleteTopic("more"));
                    break;
                case Move.StepClassic:
                    classic.Step();
                    break;
                case Move.LeaveClassic:
                    classic.Leave();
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
                    Continue(driver.Crash());
                    break;
            }
        }

        /// <summary>Sends a heartbeat. If it is not answered, the client tells everything with the next one.</summary>
        private void Beat(ConsumerClient client, bool isComplete = false)
        {
            ReplyToken token = client.Send(isComplete);
            if (!driver.IsAnswered(token))
                return;
            int epoch = client.Epoch;
            ErrorCode error = client.Follow(driver.Answer<ConsumerGroupHeartbeatResponse>(token));
            Assert.True(error != ErrorCode.None || client.Epoch >= epoch, $"{client.MemberId} went from {epoch} to {client.Epoch}");
            if (error is ErrorCode.FencedInstanceId or ErrorCode.UnreleasedInstanceId)
                Restart(client);
        }

        private void Ask(Action leave)
        {
            if (driver.CommitsAtOnce)
                leave();
        }

        private void Restart(ConsumerClient client) => (client.MemberId, client.Epoch, client.Owned) = ($"r{++restarts}", 0, []);

        private void Continue(ShardDriver next)
        {
            driver = next;
            foreach (ConsumerClient client in clients)
                client.Driver = next;
            foreach (ClassicClient classic in classics)
                classic.Reconnect(next);
        }

        private void Release()
        {
            (driver.NextAppend, driver.CommitsAtOnce, driver.ComputesAtOnce) = (ErrorCode.None, true, true);
            driver.Commit();
            driver.Compute();
        }

        /// <summary>What a client uses is its own, unless it has been removed from the group and does not know yet.</summary>
        private void Check()
        {
            if (driver.Shard.Directory.Find("g") is not ConsumerGroup group)
                return;
            CheckOwners(group);
            foreach (ConsumerClient client in clients)
            {
                if (client.Epoch > 0 && group.Find(client.MemberId) is { IsAway: false } member)
                    Assert.Subset(member.Assignment.Held.ToHashSet(), client.Owned);
            }
        }

        private static void CheckOwners(ConsumerGroup group)
        {
            TopicIdPartition[] held = [.. group.Members().SelectMany(static member => member.Assignment.Held)];
            Assert.Equal(held.Length, held.Distinct().Count());
        }

        /// <summary>No two members have a partition in the same epoch, not even one after the other.</summary>
        private static void CheckEpochs(ConsumerGroup group, Dictionary<(TopicIdPartition, int), string> owners)
        {
            foreach (ConsumerMember member in group.Members().Where(static member => member.Assignment.Epoch > 0))
            {
                // A static member may return with another id.
                string owner = member.InstanceId ?? member.Id;
                foreach (TopicIdPartition partition in member.Assignment.Held)
                {
                    if (!owners.TryAdd((partition, member.Assignment.Epoch), owner))
                        Assert.Equal(owners[(partition, member.Assignment.Epoch)], owner);
                }
            }
        }

        private void Settle()
        {
            // Sessions of members that have been restarted end first.
            for (int i = 0; i < 40; i++)
                Round();
            string before = driver.Durable();
            Round();
            Assert.Equal(before, driver.Durable());
            TopicIdPartition[] owned =
            [
                .. clients.SelectMany(static client => client.Owned),
                .. classics.SelectMany(static each => each.Owned),
            ];
            int subscribed = clients.Any(client => client.Topics!.Contains("more") || client.Regex == "mor.") ? Partitions("more") : 0;
            Assert.True(Partitions("in") + subscribed == owned.Distinct().Count(), $"{owned.Length} partitions are in use: {before}");
            Assert.True(
                owned.Length == owned.Distinct().Count(),
                string.Join(' ', clients.Select(each => $"{each.MemberId}@{each.Epoch}:{string.Join(',', each.Partitions)}"))
                    + string.Join(
                        ' ',
                        classics.Select(each => $"{each.MemberId}@{each.Generation}:{each.IsSettled}:{string.Join(',', each.Owned)}")
                    )
                    + before
            );
        }

        private void Round()
        {
            foreach (ConsumerClient client in clients)
                Beat(client);
            if (hasClassicMembers)
            {
                foreach (ClassicClient classic in classics)
                    classic.Step();
            }

            Check();
            driver.Advance(2_500);
        }

        private int Partitions(string topic) => driver.Cluster.Cluster.Find(topic)?.PartitionCount ?? 0;

        /// <summary>Loads the log record by record, and compacted up to each of its records.</summary>
        private void CheckLog()
        {
            string expected = driver.Durable();
            Assert.Equal(expected, driver.Reload().Durable());
            var shard = new GroupShard(driver.Config, driver.Cluster);
            var owners = new Dictionary<(TopicIdPartition, int), string>();
            foreach (LogRecord record in driver.Log)
            {
                shard.Replay(record.Offset, ProducerId.None, ShardDriver.Codec.Decode(record.Key, record.Value)!.Value);
                if (shard.Directory.Find("g") is not ConsumerGroup group)
                {
                    // The epochs of a group that was deleted begin again.
                    owners.Clear();
                    continue;
                }

                CheckOwners(group);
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
