using System.Collections.Immutable;
using System.Globalization;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Metadata.Tests.Control;

/// <summary>
/// A tenant sends random admin requests, of which many are not committed yet when the next arrives, while controllers change and lose what
/// was not committed. The check of the policy here shares no code with the controller's.
/// </summary>
public sealed class PolicyPropertyTests
{
    private const string Policy =
        "min.replicas=2; max.partitions=12; max.bytes=2000; default.retention.bytes=40; min.insync.replicas=2..; retention.ms=10..1000; "
        + "unclean.leader.election.enable=false; unlimited.stream.topics=true";

    private static readonly string[] Names = ["t.a", "t.b", "t.c", "dlq.t.a", "t.app-s-changelog"];

    private static readonly (string Key, string[] Values)[] Settings =
    [
        ("retention.ms", ["-1", "5", "10", " 500 ", "1000", "1001"]),
        ("retention.bytes", ["-1", "-5", "0", "30", "90", "200", "9223372036854775807"]),
        ("min.insync.replicas", ["1", "2", "3"]),
        ("unclean.leader.election.enable", ["true", "False"]),
        ("cleanup.policy", ["delete", "compact", ""]),
    ];

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(0, int.Parse(Environment.GetEnvironmentVariable("MOLDAU_SEEDS") ?? "100", CultureInfo.InvariantCulture))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_topic_comes_to_violate_its_policy(int seed)
    {
        var run = new Run(new Random(seed));
        for (int step = 0; step < 600; step++)
        {
            run.Step();
            Check(run.Image);
        }

        Assert.InRange(run.Changes, 30, 400);
    }

    private static void Check(MetadataImage image)
    {
        Int128 bytes = 0;
        foreach (TopicImage topic in image.Topics.All)
        {
            ImmutableSortedDictionary<string, string> own = image.Configs.Of(ConfigResource.Topic(topic.Name));
            long Number(string key, string inherited) => long.Parse(own.GetValueOrDefault(key, inherited), CultureInfo.InvariantCulture);
            bool keepsAll = own.GetValueOrDefault("cleanup.policy") == "";
            long ms = keepsAll ? -1 : Number("retention.ms", "604800000");
            long size = keepsAll ? -1 : Number("retention.bytes", "-1");
            bool isOfStreams = topic.Name.EndsWith("-changelog", StringComparison.Ordinal);
            Assert.True(ms is >= 10 and <= 1000 || (isOfStreams && ms == -1));
            Assert.True(size >= 0 || isOfStreams);
            Assert.True(Number("min.insync.replicas", "1") >= 2);
            Assert.False(bool.Parse(own.GetValueOrDefault("unclean.leader.election.enable", "false")));
            foreach (PartitionRegistration partition in topic.Partitions.Values)
            {
                int target = partition.Replicas.Length - partition.RemovingReplicas.Length;
                Assert.True(target >= 2);
                bytes += (Int128)Math.Max(0, size) * target;
            }
        }

        Assert.True(bytes <= 2000);
        Assert.True(image.Topics.All.Sum(static topic => topic.Partitions.Count) <= 12);
    }

    private sealed class Run
    {
        private readonly Random random;
        private readonly ControllerOptions options;
        private readonly List<long> uncommitted = [];
        private Controller controller;

        public Run(Random random)
        {
            this.random = random;
            var rules = new CatalogConfigRules(new Dictionary<string, string>());
            TestCluster cluster = new TestCluster(configure: given => given with { ConfigRules = rules }).With(1, 2, 3, 4);
            ConfigChange policy = new(PolicyKeys.KeyOf("t."), ConfigOperation.Set, Policy);
            cluster.Run(cluster.Controller.AlterConfigs([new(ConfigResource.ClusterDefault, [policy])], false));
            options = cluster.Options;
            controller = cluster.Controller;
        }

        public MetadataImage Image => controller.Image;

        /// <summary>Gets the number of requests that have changed something.</summary>
        public int Changes { get; private set; }

        private ControllerContext Context => new(1_000_000, Access.Unrestricted, 7, controller.LastOffset + 1);

        public void Step()
        {
            IReadOnlyList<MetadataRecord> records = random.Next(20) switch
            {
                < 4 => Create(),
                < 7 => Grow(),
                < 11 => controller.AlterConfigs(Changed(ConfigOperation.Subtract), validateOnly: false).Records,
                < 13 => controller.ReplaceConfigs(Changed(ConfigOperation.Set), validateOnly: false).Records,
                < 18 => Move(),
                18 => controller
                    .DeleteTopics(Context with { ApiVersion = 5 }, new DeleteTopicsRequest { TopicNames = [Pick(Names)] })
                    .Records,
                _ => FailOver(),
            };
            if (records.Count == 0)
                return;
            controller.ReplayBatch(records, controller.LastOffset + 1);
            uncommitted.Add(controller.LastOffset);
            Changes++;
        }

        private T Pick<T>(T[] items) => items[random.Next(items.Length)];

        private string[] SomeNames() => [.. random.GetItems(Names, random.Next(1, 4)).Distinct()];

        private int[] SomeBrokers() => [.. Enumerable.Range(1, 4).OrderBy(_ => random.Next()).Take(random.Next(1, 5))];

        private IEnumerable<(string Key, string Value)> SomeSettings() =>
            from setting in Settings
            where random.Next(4) == 0
            select (setting.Key, Pick(setting.Values));

        private ResourceChanges[] Changed(ConfigOperation last) =>
            [
                .. from name in SomeNames()
                let changes = SomeSettings()
                    .Select(each => new ConfigChange(each.Key, (ConfigOperation)random.Next((int)last + 1), each.Value))
                select new ResourceChanges(ConfigResource.Topic(name), [.. changes]),
            ];

        private IReadOnlyList<MetadataRecord> Create()
        {
            var request = new CreateTopicsRequest();
            foreach (string name in SomeNames())
            {
                var topic = new CreateTopicsRequest.CreatableTopic
                {
                    Name = name,
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                };
                if (random.Next(4) == 0)
                    topic.Assignments.Add(new CreateTopicsRequest.CreatableReplicaAssignment { BrokerIds = [.. SomeBrokers()] });
                else
                {
                    topic.NumPartitions = Pick([-1, 2, 5]);
                    topic.ReplicationFactor = Pick<short>([-1, 1, 2, 3]);
                }

                foreach ((string key, string value) in SomeSettings())
                    topic.Configs.Add(new CreateTopicsRequest.CreatableTopicConfig { Name = key, Value = value });
                request.Topics.Add(topic);
            }

            return controller.CreateTopics(Context, request).Records;
        }

        private IReadOnlyList<MetadataRecord> Grow()
        {
            var request = new CreatePartitionsRequest();
            foreach (string name in SomeNames())
                request.Topics.Add(
                    new CreatePartitionsRequest.CreatePartitionsTopic
                    {
                        Name = name,
                        Count = random.Next(2, 7),
                        Assignments = null,
                    }
                );
            return controller.CreatePartitions(Context, request).Records;
        }

        private IReadOnlyList<MetadataRecord> Move()
        {
            var request = new AlterPartitionReassignmentsRequest { AllowReplicationFactorChange = true };
            foreach (string name in SomeNames())
            {
                var topic = new AlterPartitionReassignmentsRequest.ReassignableTopic { Name = name };
                foreach (int number in random.GetItems([0, 1, 2], 2).Distinct())
                {
                    var partition = new AlterPartitionReassignmentsRequest.ReassignablePartition
                    {
                        PartitionIndex = number,
                        Replicas = null,
                    };
                    if (random.Next(4) > 0)
                        partition.Replicas = [.. SomeBrokers()];
                    topic.Partitions.Add(partition);
                }

                request.Topics.Add(topic);
            }

            return controller.AlterPartitionReassignments(request).Records;
        }

        // The same controller is elected again, or another one that has only a snapshot.
        private IReadOnlyList<MetadataRecord> FailOver()
        {
            if (uncommitted.Count > 0)
                controller.Commit(Pick([.. uncommitted]));
            uncommitted.Clear();
            controller.Deactivate();
            if (random.Next(2) == 0)
            {
                var next = new Controller(options);
                next.LoadSnapshot(ImageWriter.Write(controller.Image), controller.LastOffset);
                controller = next;
            }

            return controller.Activate(1_000_000, controller.LastOffset + 1, []).Records;
        }
    }
}
