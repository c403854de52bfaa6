using System.Text;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Tests that a single voter mends its metadata log or refuses to start, and never starts with less metadata.</summary>
public sealed class OnlyVoterDamageTests : IDisposable
{
    private const int Topics = 24;
    private const string Segment = MetadataFiles.FirstSegment;

    private SimulatedWorld world = null!;
    private SimulatedHost machine = null!;
    private MetadataFiles files = null!;
    private MetadataLogCorruptException? refusal;
    private int epoch;

    public enum Ending
    {
        Stop,
        Kill,
        PowerCut,
    }

    public void Dispose() => world?.Dispose();

    [Theory]
    [InlineData(Ending.Stop, 5)]
    [InlineData(Ending.Kill, 5)]
    [InlineData(Ending.Kill, Topics + 1)]
    [InlineData(Ending.PowerCut, Topics + 1)]
    public void A_damaged_record_refuses_each_start_with_file_byte_and_advice_and_changes_no_segment(Ending ending, int batch)
    {
        Prepare(ending);
        files.FlipInBatch(batch);
        byte[] damaged = files.Read(Segment);
        for (int start = 0; start < 2; start++)
        {
            MetadataLogCorruptException refused = Assert.Throws<MetadataLogCorruptException>(Start);
            Assert.Equal(files.PathOf(Segment), refused.Path);
            Assert.Contains($"bytes {files.Batches()[batch]} to", refused.Message, StringComparison.Ordinal);
            Assert.Contains("backup", refused.Message, StringComparison.Ordinal);
        }

        Assert.Equal(damaged, files.Read(Segment));
    }

    [Theory]
    [InlineData(Ending.Stop, false)]
    [InlineData(Ending.Stop, true)]
    [InlineData(Ending.Kill, false)]
    public void Damage_is_found_in_a_log_that_another_program_has_written(Ending ending, bool isShortened)
    {
        Prepare(ending);
        files.Delete(MetadataFiles.Promises);
        if (isShortened)
            files.Shorten(Segment, files.Batches()[20]);
        else
            files.FlipInBatch(5);
        Assert.Throws<MetadataLogCorruptException>(Start);
        Assert.Throws<MetadataLogCorruptException>(Start);
    }

    [Fact]
    public void A_torn_tail_in_a_log_that_another_program_has_written_is_cut()
    {
        Prepare(Ending.Kill);
        files.Delete(MetadataFiles.Promises);
        files.Shorten(Segment, files.Batches()[^1] + 30);
        Assert.Equal(Names(Topics - 1), Start());
    }

    [Fact]
    public void Promises_that_another_program_has_outdated_raise_no_alarm()
    {
        Prepare(Ending.Stop);
        byte[] earlier = files.Read(MetadataFiles.Promises);
        Start();
        Start();
        files.Write(MetadataFiles.Promises, 0, earlier);
        AssertWhole();
    }

    [Fact]
    public void Every_byte_of_a_header_outside_the_checksum_is_mended()
    {
        // The first batch, one in the middle, the leader change of the second epoch, and the last batch.
        foreach (int batch in (int[])[0, 5, Topics / 2 + 1, Topics + 1])
        {
            for (int field = 0; field < RecordBatchLayout.BytesToMagic; field++)
            {
                Prepare((Ending)(field % 3));
                byte[] intact = files.Read(Segment);
                files.Flip(Segment, files.Batches()[batch] + field, (batch + field) % 8);
                AssertWhole();
                Assert.Equal(intact, files.Read(Segment)[..intact.Length]);
            }
        }
    }

    [Fact]
    public void A_batch_that_was_written_over_its_neighbour_is_not_taken_for_a_flipped_offset()
    {
        Prepare(Ending.Stop);
        List<int> at = files.Batches();
        files.Write(Segment, at[3], files.Read(Segment).AsSpan(at[2]..at[3]));
        Assert.Throws<MetadataLogCorruptException>(Start);
    }

    [Theory]
    [InlineData(MetadataFiles.Epochs, "\n2 15\n", "\n3 15\n")]
    [InlineData(MetadataFiles.Epochs, "\n2 15\n", "\n2 14\n")]
    [InlineData(MetadataFiles.QuorumState, "\"leaderEpoch\":2", "\"leaderEpoch\":0")]
    [InlineData(MetadataFiles.QuorumState, "{", "z")]
    public void A_changed_digit_in_a_text_file_is_corrected(string name, string right, string wrong)
    {
        Prepare(Ending.Stop);
        files.Write(
            name,
            Encoding.ASCII.GetString(files.Read(name)).IndexOf(right, StringComparison.Ordinal),
            Encoding.ASCII.GetBytes(wrong)
        );
        AssertWhole();
        Assert.Equal("0\n3\n1 0\n2 15\n3 28\n", Encoding.ASCII.GetString(files.Read(MetadataFiles.Epochs)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Snapshot_and_log_replace_each_other(bool isSnapshotDamaged)
    {
        Prepare(Ending.Kill, hasSnapshot: true);
        files.FlipInBatch(1, isSnapshotDamaged ? files.LastSnapshot : Segment);
        AssertWhole();
    }

    [Fact]
    public void An_intact_snapshot_under_the_name_of_a_later_one_is_not_used()
    {
        Prepare(Ending.Stop, hasSnapshot: true);
        Assert.True(SnapshotNames.TryParse(files.LastSnapshot, out OffsetAndEpoch id));
        machine.Disk.Rename(files.PathOf(files.LastSnapshot), files.PathOf(SnapshotNames.Of(new OffsetAndEpoch(id.Offset + 4, epoch))));
        AssertWhole();
    }

    [Fact]
    public void A_power_cut_at_any_operation_of_the_repair_loses_nothing()
    {
        int operation = 1;
        for (bool wasCut = true; wasCut; operation++)
        {
            Prepare(Ending.Stop, hasSnapshot: true);
            files.FlipInBatch(1);
            files.Flip(Segment, files.Batches()[20] + RecordBatchLayout.Magic);
            SimulatedProcess process = machine.Start();
            machine.Disk.CutAt(machine.Disk.OperationCount + operation);
            Task start = process.Scheduler.Start("start", new QuorumHost(process.Files, process.Scheduler, "/data").StartAsync);
            world.RunUntil(() => start.IsCompleted || !machine.HasPower);
            wasCut = !machine.HasPower;
            if (!wasCut)
                machine.PowerCut();
            AssertWhole();
        }

        Assert.True(operation > 20, $"{operation} operations");
    }

    [Fact]
    public void Random_damage_to_any_file_gives_all_metadata_or_a_refusal()
    {
        int refusals = 0;
        for (int seed = 0; seed < 150; seed++)
        {
            var random = new Random(seed);
            Prepare((Ending)(seed % 3), hasSnapshot: seed % 2 == 0, (ulong)seed);
            string name = random.Next(3) == 0 ? Segment : files.Names[random.Next(files.Names.Count)];
            string damage = files.DamageAtRandom(name, random);
            Exception? failure = Xunit.Record.Exception(AssertWhole);
            Assert.True(
                failure is null || (failure is MetadataLogCorruptException && name == Segment),
                $"seed {seed}, {damage}: {failure}"
            );
            refusals += failure is null ? 0 : 1;
        }

        Assert.InRange(refusals, 10, 60);
    }

    private static string[] Names(int count) => [.. Enumerable.Range(0, count).Select(static i => $"t{i}")];

    /// <summary>Commits topics in two epochs, one batch each. The snapshot has the first half.</summary>
    private void Prepare(Ending ending, bool hasSnapshot = false, ulong seed = 1)
    {
        world?.Dispose();
        world = new SimulatedWorld(seed);
        machine = world.AddHost("node");
        files = new MetadataFiles(machine.Disk);
        for (int half = 0; half < 2; half++)
        {
            Run(async host =>
            {
                long last = -1;
                foreach (string name in Names(Topics).Skip(half * Topics / 2).Take(Topics / 2))
                    await host.Listener.CommittedAsync(last = host.Raft.Append(epoch, [RaftNodeTests.Topic(name)]));
                if (hasSnapshot && half == 0)
                    await host.Raft.CreateSnapshotAsync(
                        new OffsetAndEpoch(last + 1, epoch),
                        0,
                        Names(Topics / 2).Select(RaftNodeTests.Topic)
                    );
                if (ending == Ending.Stop)
                    await host.StopAsync();
            });
        }

        if (ending == Ending.PowerCut)
            machine.Disk.PowerCut();
    }

    private void AssertWhole()
    {
        int before = epoch;
        Assert.Equal(Names(Topics), Start());
        Assert.True(epoch > before, $"epoch {epoch} after {before}");
        Assert.True(files.IsIntact);
    }

    /// <summary>Starts and stops the voter, and returns its topics.</summary>
    private string[] Start()
    {
        string[] topics = [];
        Run(host =>
        {
            topics =
            [
                .. host
                    .Listener.Snapshot.Concat(host.Listener.Records.Select(static entry => entry.Record))
                    .Select(static record => ((TopicRecord)record.Message).Name),
            ];
            return host.StopAsync();
        });
        return topics;
    }

    private void Run(Func<QuorumHost, Task> work)
    {
        SimulatedProcess process = machine.Start();
        Task run = process.Scheduler.Start("run", async () =>
        {
            var host = new QuorumHost(process.Files, process.Scheduler, "/data");
            try
            {
                await host.StartAsync();
            }
            catch (MetadataLogCorruptException refused)
            {
                refusal = refused;
                return;
            }

            await host.Listener.LeadsAsync();
            epoch = host.Listener.LeaderEpoch;
            await work(host);
        });
        world.RunUntil(() => run.IsCompleted, TimeSpan.FromMinutes(1));
        machine.Kill();
        run.GetAwaiter().GetResult();
        if (Interlocked.Exchange(ref refusal, null) is { } thrown)
            throw thrown;
    }
}
