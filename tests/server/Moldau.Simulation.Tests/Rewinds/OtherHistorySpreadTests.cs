using System.Text;
using Moldau.Insight;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clients;
using static Moldau.Simulation.Tests.Rewinds.ForkedTopic;
using static Moldau.Simulation.Tests.Rewinds.Remedies;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>Only node 1 knows that its logs may be of another history. Other replicas take records from it in each of the three ways.</summary>
[Trait("category", "full")]
public sealed class OtherHistorySpreadTests
{
    // A partition whose two histories have the same length.
    private const int AsLong = 6;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void After_an_unclean_election_a_returning_replica_compares_its_log_with_any_leader(int leader) =>
        Play(Three, isDynamic: false, async (cluster, business) =>
        {
            List<string> doubts = Doubts(cluster);
            await ElectFirstHistoryAsync(cluster);
            await AssignAsync(cluster, leader, 4 - leader, 2);
            if (leader == 3)
                await cluster.StopAsync(1);
            await cluster.StartAsync(2);
            await cluster.PauseAsync(TimeSpan.FromSeconds(5));
            if (leader == 3)
                await cluster.StartAsync(1);
            await cluster.WholeAsync();

            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            for (int partition = 0; partition < Partitions; partition++)
            {
                await AssertServedAsync(business, First, partition);
                AssertKept(cluster[2].Host.Disk, ValuesOf(Second, partition));
            }

            Assert.False(HasMark(cluster, Mark));
            Assert.Empty(doubts);
        });

    [Fact]
    public void A_broker_is_marked_before_its_start_copies_the_end_of_a_marked_log() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await CreateAsync(cluster);
            await AssignAsync(cluster, 2, 1);
            await WriteAsync(cluster, "common");
            await cluster.ForkAsync(first: () => WriteAsync(cluster, First), second: static () => Task.CompletedTask);
            await ReturnWithoutOpeningAsync(cluster);
            Assert.False(HasMark(cluster, Mark));
            await cluster.KillAsync(2);
            await cluster.StartAsync(2);

            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            int[] copied = [.. Enumerable.Range(0, Partitions).Where(each => Find(cluster[2].Host.Disk, each, First) is not null)];
            Assert.NotEmpty(copied);
            Uuid topic = cluster.Image.Topics.Find(Topic)!.Id;
            Assert.All(copied, each =>
                Assert.Contains($"{Mark}{topic}.{each}", cluster[2].Host.Disk.Damage.ListFiles().Select(Path.GetFileName))
            );
            cluster[1].Host.Disk.Faults.Clear();
        });

    /// <summary>With all records of the second history damaged, no batch shows the difference. Broker 3 has them, and does not answer.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Damage_is_not_repaired_with_the_records_of_the_other_history(bool hasIntactEnd) =>
        Play(Three, isDynamic: false, async (cluster, business) =>
        {
            bool isSilent = false;
            TamperWithReplicaReads(cluster, answer =>
            {
                if (isSilent && answer.Records.ToMemory().Span.IndexOf("second"u8) >= 0)
                    (answer.ErrorCode, answer.Records) = ((short)ErrorCode.KafkaStorageError, default);
            });
            await CreateAsync(cluster);
            await AssignAsync(cluster, 2, 3, 1);
            await ForkAsync(cluster);
            await ReturnWithoutOpeningAsync(cluster);
            await LeadAsync(cluster, static _ => 2);
            SimulatedDisk disk = cluster[2].Host.Disk;
            for (int partition = 0; partition < Partitions; partition++)
                foreach (string value in ValuesOf(Second, partition).Take(hasIntactEnd ? 1 : int.MaxValue))
                    Damage(disk, partition, value);

            isSilent = true;
            await cluster.ForgetFilesAsync(2);
            await cluster.PauseAsync(TimeSpan.FromSeconds(10));
            Assert.All(Enumerable.Range(0, Partitions), each => Assert.Null(Find(disk, each, First)));
            Assert.InRange(cluster.DamageOf(2).Length, Partitions, int.MaxValue);
            isSilent = false;
            cluster[1].Host.Disk.Faults.Clear();
            await cluster.WholeAsync();

            await cluster.PauseAsync(TimeSpan.FromSeconds(20));
            for (int partition = 0; partition < Partitions; partition++)
                await AssertServedAsync(business, Second, partition);
        });

    [Fact]
    public void The_only_other_copy_is_not_taken_without_proof_until_the_operator_forces_it() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await CreateAsync(cluster);
            await AssignAsync(cluster, 2, 1);
            await ForkAsync(cluster);
            await ReturnWithoutOpeningAsync(cluster);
            SimulatedDisk disk = cluster[2].Host.Disk;
            Array.ForEach(ValuesOf(Second, AsLong), value => Damage(disk, AsLong, value));

            await cluster.ForgetFilesAsync(2);
            await cluster.PauseAsync(TimeSpan.FromSeconds(20));
            Assert.Null(Find(disk, AsLong, First));
            await ForceAsync(cluster);

            await WriteAsync(cluster, "later");
            await cluster.PauseAsync(TimeSpan.FromSeconds(10));
            string[] expected = [.. ValuesOf("common", AsLong), .. ValuesOf(First, AsLong), .. ValuesOf("later", AsLong)];
            Assert.Equal(expected, await business.ValuesAsync(1, new Partition(Topic, AsLong)));
            Assert.Equal(expected, await business.ValuesAsync(2, new Partition(Topic, AsLong)));
        });

    [Fact]
    public void Force_gives_up_nothing_on_a_follower_or_while_the_source_of_a_copy_without_proof_fails() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            bool fails = false;
            TamperWithReplicaReads(cluster, answer =>
            {
                if (fails)
                    (answer.ErrorCode, answer.Records) = ((short)ErrorCode.KafkaStorageError, default);
            });
            await cluster.StopAsync(2);
            await cluster.StartAsync(2);
            await cluster.WholeAsync();
            await CreateAsync(cluster);
            await AssignAsync(cluster, 2, 3, 1);
            await WriteAsync(cluster, "common");
            await WriteAsync(cluster, First);
            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            await cluster.StopAsync(1);
            await ReturnWithoutOpeningAsync(cluster);
            await LeadAsync(cluster, static _ => 2);
            foreach (int broker in (int[])[2, 3])
                Array.ForEach(ValuesOf(First, 0), value => Damage(cluster[broker].Host.Disk, 0, value));
            await cluster.ForgetFilesAsync(2);
            await cluster.ForgetFilesAsync(3);
            await cluster.PauseAsync(TimeSpan.FromSeconds(10));

            IntegrityOrder order = new() { Gap = new(Topic, 0, From: 4, To: 8, IsForced: true) };
            await cluster.OrderAsync(3, order);
            Assert.NotEmpty(cluster.DamageOf(3));
            fails = true;
            await cluster.PauseAsync(TimeSpan.FromSeconds(10));
            await cluster.OrderAsync(2, order);
            Assert.Contains(cluster.DamageOf(2), static each =>
                each.Reason.Contains("force waits for ten minutes", StringComparison.Ordinal)
            );

            fails = false;
            await cluster.PauseAsync(TimeSpan.FromSeconds(10));
            await ForceAsync(cluster);
            await AssertGoesOnAsync(cluster, business, First);
        });

    [Fact]
    public void A_forced_repair_does_not_wait_for_the_compacted_segments_of_a_copy_without_proof() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await CreateAsync(
                cluster,
                ("cleanup.policy", "compact"),
                ("min.cleanable.dirty.ratio", "0.01"),
                ("internal.segment.bytes", "1024")
            );
            await AssignAsync(cluster, 2, 1);
            for (int round = 0; round < 10; round++)
                await WriteAsync(cluster, First);
            await cluster.PauseAsync(TimeSpan.FromSeconds(30));
            await cluster.StopAsync(1);
            await ReturnWithoutOpeningAsync(cluster);
            DiskDamage disk = cluster[2].Host.Disk.Damage;
            foreach (string path in SegmentsOf(cluster[2].Host.Disk, 0).ToArray())
                disk.Shorten(path, 0);

            await cluster.ForgetFilesAsync(2);
            await cluster.PauseAsync(TimeSpan.FromSeconds(20));
            await ForceAsync(cluster);

            await WriteAsync(cluster, "later");
            await cluster.PauseAsync(TimeSpan.FromSeconds(10));
            string[] values = await business.ValuesAsync(2, new Partition(Topic, 0));
            Assert.Equal([.. ValuesOf(First, 0), .. ValuesOf("later", 0)], values.Distinct().Order(StringComparer.Ordinal));
        });

    /// <summary>Broker 1 has only lost its metadata. Its log is the only other copy while broker 3 is silent.</summary>
    [Fact]
    public void A_marked_copy_is_taken_with_proof_and_without_it_only_for_the_offsets_of_a_forced_gap() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            await CreateAsync(cluster);
            await AssignAsync(cluster, 2, 3, 1);
            await WriteAsync(cluster, "common");
            await WriteAsync(cluster, First);
            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            await cluster.StopAsync(1);
            await ReturnWithoutOpeningAsync(cluster);
            await LeadAsync(cluster, static _ => 2);
            await cluster.KillAsync(3);
            (SimulatedDisk disk, string[] values) = (cluster[2].Host.Disk, ValuesOf(First, 1));
            Damage(disk, 0, ValuesOf(First, 0)[0]);
            Damage(disk, 1, values[^2]);
            Damage(disk, 1, values[^1]);

            await cluster.ForgetFilesAsync(2);
            await cluster.PauseAsync(TimeSpan.FromSeconds(10));
            Assert.NotNull(Find(disk, 0, ValuesOf(First, 0)[0]));
            AssertWaitsForConsent(Assert.Single(cluster.DamageOf(2)));
            Assert.Null(Find(disk, 1, values[^2]));

            await cluster.OrderAsync(2, new() { Gap = new(Topic, 1, From: 6, To: 7, IsForced: true) });
            Assert.NotNull(Find(disk, 1, values[^2]));
            Assert.Null(Find(disk, 1, values[^1]));

            await cluster.StartAsync(3);
            cluster[1].Host.Disk.Faults.Clear();
            await cluster.WholeAsync();
            await AssertGoesOnAsync(cluster, business, First);
        });

    [Fact]
    public void A_marked_leader_names_the_replicas_on_brokers_that_do_not_compare_and_the_remedy_works() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            cluster.Tamper(new(ApiKey.BrokerRegistration) { Asked = PoseAsKafka });
            List<string> doubts = Doubts(cluster);
            await ElectFirstHistoryAsync(cluster);
            // Until its directories no longer count as full, broker 1 would give up its leaderships to any replica that joins the ISR.
            await cluster.PauseAsync(TimeSpan.FromMinutes(1));
            await cluster.StartAsync(2);
            await AssignAsync(cluster, 1, 2, 3);

            await FollowAdviceAsync(cluster, business, doubts, (2, "broker 2"), First);
        });

    [Fact]
    public void A_follower_says_that_its_leader_has_refused_the_comparison_and_the_remedy_works() =>
        Play(Three, isDynamic: false, static async (cluster, business) =>
        {
            TamperWithReplicaReads(cluster, static answer =>
            {
                if (answer.ErrorCode == 0)
                    (answer.ErrorCode, answer.Records) = ((short)ErrorCode.TopicAuthorizationFailed, default);
            });
            List<string> doubts = Doubts(cluster);
            await CreateAsync(cluster);
            await ForkAsync(cluster);
            DiskCopy.Remove(cluster[1].Host.Disk, OperatedCluster.MetadataFolder);
            await cluster.StartAsync(1);

            await FollowAdviceAsync(cluster, business, doubts, (1, "this broker"), Second);
        });

    // Broker 2 has the second history, and is down.
    private static async Task ElectFirstHistoryAsync(OperatedCluster cluster)
    {
        await CreateAsync(cluster);
        await AssignAsync(cluster, 2, 1);
        await ForkAsync(cluster);
        await ReturnWithoutOpeningAsync(cluster);
        await cluster.StopAsync(2);
        cluster[1].Host.Disk.Faults.Clear();
        await cluster.PauseAsync(TimeSpan.FromSeconds(10));
        await cluster.ElectAsync();
    }

    private static void AssertWaitsForConsent(DamageEntry damage)
    {
        Assert.Equal(DamageStates.Waiting, damage.State);
        Assert.Contains("accept-gap --force", damage.Reason, StringComparison.Ordinal);
    }

    // Does what the repairs of broker 2 advise.
    private static async Task ForceAsync(OperatedCluster cluster)
    {
        DamageEntry[] damage = cluster.DamageOf(2);
        Assert.NotEmpty(damage);
        Assert.All(damage, AssertWaitsForConsent);
        foreach (DamageEntry each in damage)
            await cluster.OrderAsync(2, new() { Gap = new(Topic, each.Partition, each.From, each.To, IsForced: true) });
        Assert.Empty(cluster.DamageOf(2));
        cluster[1].Host.Disk.Faults.Clear();
        await cluster.WholeAsync();
    }

    // Does what event 806 advises.
    private static async Task FollowAdviceAsync(
        OperatedCluster cluster,
        Business business,
        List<string> doubts,
        (int Id, string Name) broker,
        string history
    )
    {
        await cluster.WholeAsync();
        await cluster.StopAsync(broker.Id);
        int[] named =
        [
            .. Enumerable
                .Range(0, Partitions)
                .Where(partition =>
                    doubts.Exists(each => each.Contains($"{Topic}-{partition} on {broker.Name} ", StringComparison.Ordinal))
                ),
        ];
        Assert.NotEmpty(named);
        foreach (int partition in named)
        foreach (string directory in cluster[broker.Id].Directories)
            DiskCopy.Remove(cluster[broker.Id].Host.Disk, $"{directory}/{Topic}-{partition}");

        await cluster.StartAsync(broker.Id);
        await cluster.WholeAsync();
        await AssertGoesOnAsync(cluster, business, history);
    }

    private static async Task AssertGoesOnAsync(OperatedCluster cluster, Business business, string history)
    {
        await WriteAsync(cluster, "later");
        await cluster.PauseAsync(TimeSpan.FromSeconds(10));
        for (int partition = 0; partition < Partitions; partition++)
        {
            string[] expected = [.. new[] { "common", history, "later" }.SelectMany(each => ValuesOf(each, partition))];
            foreach (int broker in cluster.Ids)
                Assert.Equal(expected, await business.ValuesAsync(broker, new Partition(Topic, partition)));
        }
    }

    private static void Damage(SimulatedDisk disk, int partition, string value)
    {
        // The key has the same text.
        while (Find(disk, partition, value) is var (path, position))
        {
            disk.Damage.FlipBit(path, position, 0);
            disk.Damage.Evict(path);
        }
    }

    // Returns the list that gets the texts of event 806.
    private static List<string> Doubts(OperatedCluster cluster)
    {
        List<string> doubts = [];
        foreach (int id in cluster.Ids)
            cluster[id].Reports.Warned = text =>
                doubts.AddRange(text.StartsWith("Metadata was lost", StringComparison.Ordinal) ? [text] : []);
        return doubts;
    }

    private static void PoseAsKafka(IRequest request)
    {
        var registration = (BrokerRegistrationRequest)request;
        registration.Features = [.. registration.Features.Where(static each => each.Name != FeatureCatalog.MoldauVersion)];
    }

    private static void TamperWithReplicaReads(OperatedCluster cluster, Action<FetchResponse.PartitionData> change) =>
        cluster.Tamper(
            new(ApiKey.Fetch)
            {
                Answered = (request, response) =>
                {
                    if (Broker.Replication.ReplicaReader.IsRead((FetchRequest)request))
                        foreach (var partition in ((FetchResponse)response).Responses.SelectMany(static topic => topic.Partitions))
                            change(partition);
                },
            }
        );

    private static IEnumerable<string> SegmentsOf(SimulatedDisk disk, int partition) =>
        from path in disk.Damage.ListFiles()
        where path.Contains($"/{Topic}-{partition}/", StringComparison.Ordinal) && path.EndsWith(".log", StringComparison.Ordinal)
        select path;

    // Returns where a text is in a segment of a partition; null if it is in none.
    private static (string Path, int Position)? Find(SimulatedDisk disk, int partition, string text) =>
        (
            from path in SegmentsOf(disk, partition)
            let position = disk.Damage.Read(path).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text))
            where position >= 0
            select ((string, int)?)(path, position)
        ).FirstOrDefault();
}
