using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests for whom a starting broker waits, and how long.</summary>
public sealed class TailWaitTests : TailScenario
{
    [Theory]
    [InlineData(new[] { 1 }, 0)]
    [InlineData(new[] { 1, 2, 3 }, 1)]
    [InlineData(new[] { 2, 1, 3 }, 1)]
    public void A_single_crashed_broker_waits_for_nobody(int[] replicas, int comparisons) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(2, records: 2, replicas);
            // A running leader speaks for all replicas.
            if (replicas[0] == 2)
                Cluster.Kill(3);
            Cluster.Kill(1);
            await Cluster.StartAsync(1);
            Assert.Equal(comparisons, Lines.Of(Compared).Count());
            Assert.Empty(Lines.Of(Awaited).Concat(Lines.Of(NotCompared)));
        });

    [Fact]
    public void Clients_are_not_answered_while_a_broker_waits_and_it_starts_alone_in_the_end() =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 2, 1, 2, 3);
            CutPower();
            Task started = Cluster.StartAllAsync(1, Controller);
            await Cluster.UntilAsync(() => Lines.Of(Awaited).Any());
            RawClient client = await Cluster.ConnectAsync(1);
            int asked = await client.SendAsync(new ApiVersionsRequest(), 0);

            Assert.True(await client.IsSilentForAsync(TimeSpan.FromSeconds(3)));
            await started;

            Assert.Equal(0, (await client.AnswerAsync<ApiVersionsResponse>(ApiKey.ApiVersions, 0, asked)).ErrorCode);
            Assert.Single(Lines.Of(NotCompared));
            await Cluster.UntilAsync(() => Registration(0).Leader == 1);
        });

    /// <summary>Broker 2 fetches the metadata log, and answers broker 1 only after twice the session.</summary>
    [Fact]
    public void A_broker_that_is_starting_is_awaited_for_longer_than_a_session() =>
        Run(
            async () =>
            {
                Task started = await StartApartAsync(records: 2);

                Cluster.World.Network.Heal();
                await started;

                Assert.Contains("brokers 2: they are starting", Assert.Single(Lines.Of(Starting)), StringComparison.Ordinal);
                Assert.Contains("1 of them", Assert.Single(Lines.Of(Compared)), StringComparison.Ordinal);
                await AssertNothingLostAsync(1, 2);
            },
            ("moldau.journal.bytes", "0"),
            ("broker.session.timeout.ms", "4000")
        );

    /// <summary>The controller does not let broker 3 register before the others.</summary>
    [Fact]
    public void A_broker_with_an_empty_disk_tells_that_it_has_nothing_while_its_registration_waits() =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 3, 1, 2, 3);
            CutPower();
            Cluster.Machines[2].Start();
            Cluster.Machines[2].Disk.DeleteDirectory("/data");
            await Cluster.FormatAsync(3, release: null);

            await Cluster.StartAllAsync(1, 2, 3, Controller);

            Assert.Empty(Lines.Of(Starting).Concat(Lines.Of(NotCompared)));
            await AssertNothingLostAsync(1, 2, 3);
        });

    [Fact]
    public void A_broker_that_has_awaited_another_in_vain_is_still_in_sync() =>
        Run(
            async () =>
            {
                _ = await StartApartAsync(records: 3);

                Cluster.Kill(2);

                await Cluster.UntilAsync(() => Lines.Of(NotCompared).Any() && Registration(0) is { Leader: 1, Isr: [1] });
                await Cluster.UntilAsync(() => Cluster.Node(1).Context.Metadata.Image.Cluster.IsActive(1));
                await AssertNothingLostAsync(1);
            },
            ("moldau.journal.bytes", "0"),
            ("broker.session.timeout.ms", "4000")
        );

    [Fact]
    public void A_broker_that_is_killed_while_it_waits_compares_its_logs_at_the_next_start() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 3, 1, 2, 3);
                CutPower();
                Shorten(records: 2);
                _ = Cluster.StartAsync(1);
                await Cluster.StartAsync(Controller);
                await Cluster.UntilAsync(() => Lines.Of(Awaited).Any());
                Cluster.Kill(1);

                await Cluster.StartAllAsync(1, 2, 3);

                Assert.Contains("1 of them", Assert.Single(Lines.Of(Compared)), StringComparison.Ordinal);
                await AssertNothingLostAsync(1, 2, 3);
            },
            ("moldau.journal.bytes", "0")
        );

    // Leaves broker 1 some of three records. Returns the start of brokers 1 and 2, which have not reached each other for 8 s.
    private async Task<Task> StartApartAsync(int records)
    {
        await CreateAndWriteAsync(1, records: 3, 1, 2);
        CutPower();
        Shorten(records);
        Cluster.World.Network.Reject(Cluster.Machines[0], Cluster.Machines[1]);
        Cluster.World.Network.Reject(Cluster.Machines[1], Cluster.Machines[0]);
        Task started = Cluster.StartAllAsync(1, 2, Controller);
        await PassAsync(TimeSpan.FromSeconds(8));
        return started;
    }
}
