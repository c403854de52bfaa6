using Moldau.Coordinators.Groups;
using Moldau.Coordinators.Groups.Share;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Groups.Share;

/// <summary>
/// Runs a share group with members that join, leave and fall silent at random, topics that grow and are deleted, failed writes, a share
/// coordinator that refuses, and changes of the group coordinator. Once all of that ends, each partition has a member.
/// </summary>
public sealed class ShareGroupModelTests
{
    [Fact]
    public void Every_partition_gets_a_member()
    {
        for (int seed = 1; seed <= 200; seed++)
            new Run(seed).Play();
    }

    private sealed class Run
    {
        private static readonly string[] Names = ["t", "u", "v"];

        private readonly Random random;
        private readonly ShareClient group;
        private readonly Dictionary<string, (int Epoch, string[] Topics)> members = new(StringComparer.Ordinal);

        public Run(int seed)
        {
            random = new Random(seed);
            group = new ShareClient(new ShardDriver(Paces.Config(Paces.Draw(seed))));
            group.Answer = _ => random.Next(5) == 0 ? ErrorCode.CoordinatorNotAvailable : ErrorCode.None;
        }

        public void Play()
        {
            for (int step = 0; step < 100; step++)
                Step();
            group.Answer = static _ => ErrorCode.None;
            Beat("last", Names);
            // States begin with one heartbeat, partitions are assigned with the second, and each member learns of it with its next one.
            for (int turn = 0; turn < 4; turn++)
            {
                group.Driver.Advance(ShareGroupIntervals.Default.Pace.HeartbeatIntervalMs);
                foreach ((string memberId, (int Epoch, string[] Topics) member) in members.ToArray())
                    Beat(memberId, member.Topics);
            }

            ShareGroup settled = group.Group;
            Assert.All(settled.Members.Values, member => Assert.Equal(settled.Epoch, member.Epoch));
            foreach (string name in Names)
            {
                if (group.Driver.Cluster.Cluster.Find(name) is not { } topic)
                    continue;
                IEnumerable<int> assigned = settled.Members.Values.SelectMany(member => member.Current.GetValueOrDefault(topic.Id) ?? []);
                Assert.Equal(Enumerable.Range(0, topic.PartitionCount), assigned.Distinct().Order());
            }
        }

        private void Step()
        {
            string memberId = $"m{random.Next(5)}";
            string name = Names[random.Next(Names.Length)];
            switch (random.Next(12))
            {
                case 0:
                    int count = group.Driver.Cluster.Cluster.Find(name)?.PartitionCount ?? 0;
                    group.Driver.Change(group.Driver.Cluster.SetTopic(name, count + 1));
                    break;
                case 1 when group.Driver.Cluster.Cluster.Find(name) is not null:
                    group.Driver.Change(group.Driver.Cluster.DeleteTopic(name));
                    break;
                case 2:
                    group.Driver = Reloaded();
                    break;
                case 3:
                    group.Driver.Advance(random.Next(30_000));
                    break;
                case 4 when members.ContainsKey(memberId):
                    if (group.Error(memberId, -1) != ErrorCode.CoordinatorNotAvailable)
                        members.Remove(memberId);
                    break;
                case 5:
                    group.Driver.NextAppend = ErrorCode.NotEnoughReplicas;
                    break;
                default:
                    Beat(
                        memberId,
                        members.GetValueOrDefault(memberId).Topics ?? [.. Names.Where(_ => random.Next(2) == 0).DefaultIfEmpty("t")]
                    );
                    break;
            }
        }

        private ShardDriver Reloaded()
        {
            ShardDriver next = group.Driver.Reload();
            Assert.Equal(group.Driver.Durable(), next.Durable());
            return next;
        }

        // As a client: joins again if the coordinator does not know it.
        private void Beat(string memberId, string[] topics)
        {
            ShareGroupHeartbeatResponse response = group.Heartbeat(memberId, members.GetValueOrDefault(memberId).Epoch, topics);
            var error = (ErrorCode)response.ErrorCode;
            if (error is ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch or ErrorCode.GroupIdNotFound)
                response = group.Heartbeat(memberId, 0, topics);
            if (response.ErrorCode == 0)
                members[memberId] = (response.MemberEpoch, topics);
        }
    }
}
