using Moldau.Testing;

namespace Moldau.Client.EntityFrameworkCore.Tests.Checker;

/// <summary>Short rounds of the bank in the process of the test. <see cref="ChaosTests"/> adds the faults of processes.</summary>
public sealed class CheckerTests(Databases databases)
{
    [Fact]
    public async Task Two_instances_keep_exact_balances_and_order() =>
        Assert.Empty(await RunAsync(PlantedBug.None, instances: 2, credits: 150));

    [Theory, Trait("category", "long")]
    [InlineData(PlantedBug.RelayPollsAfterLastId, "never sent")]
    [InlineData(PlantedBug.RelayResendsAfterFailure, "sent twice")]
    [InlineData(PlantedBug.RelayIgnoresOrder, "sent out of order")]
    [InlineData(PlantedBug.InboxForgetsRecords, "credited twice")]
    [InlineData(PlantedBug.OutboxHasItsOwnTransaction, "sent although rolled back")]
    public async Task A_planted_bug_is_found(PlantedBug bug, string finding)
    {
        // A round is random, and a few end before the bug has had its chance.
        List<string> findings = [];
        for (int round = 0; round < 6 && !findings.Exists(IsExpected); round++)
            findings = await RunAsync(bug, instances: 1, credits: 50 << (round / 2));
        Assert.Contains(findings, IsExpected);

        bool IsExpected(string found) => found.StartsWith($"{finding}:", StringComparison.Ordinal);
    }

    private async Task<List<string>> RunAsync(PlantedBug bug, int instances, int credits)
    {
        string database = (await databases.NewAsync(Engine.Postgres)).Connection;
        await using TestKafka kafka = await TestKafka.StartAsync();
        var auditor = new Auditor(database, kafka.Client);
        await auditor.OpenAsync();
        var setup = new BankSetup(database, kafka.BootstrapServers, IsHurried: true, bug);
        await using (await Bank.StartAsync(setup))
        await using (instances > 1 ? await Bank.StartAsync(setup) : null)
        {
            // In steps, so that only a bank without progress runs into the timeout.
            for (int step = 10; step <= credits; step += 10)
                await TestApp.UntilAsync(async () => await auditor.CountCreditsAsync() >= step);
            await auditor.CloseAsync(patienceSeconds: bug == PlantedBug.None ? 60 : 2);
        }

        return await auditor.AuditAsync();
    }
}
