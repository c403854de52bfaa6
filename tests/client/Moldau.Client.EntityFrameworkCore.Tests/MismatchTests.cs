using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Moldau.Testing;

namespace Moldau.Client.EntityFrameworkCore.Tests;

/// <summary>A database and a cluster that do not belong together, and the remedies that the relay names.</summary>
public sealed class MismatchTests(Databases databases) : ShopTest(databases)
{
    private const int Active = 500;

    private static readonly OutboxOptions Shop = Quick with { RelayId = "shop" };

    [Theory, InlineData(false), InlineData(true)]
    public async Task Staging_with_the_relay_id_of_production_stops_without_fencing_it(bool isCopy)
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        await using TestApp production = await StartOutboxAsync(database, Shop);
        await production.OrderAsync("a1");
        await production.UntilSentAsync();
        TestDatabase other = isCopy ? await Databases.CopyAsync(database) : await Databases.NewAsync(Engine.Sqlite);
        await using (TestApp staging = await StartOutboxAsync(other, Shop))
        {
            await staging.OrderAsync("staging");
            Assert.Contains(isCopy ? "or is a copy" : "another database", await StopReasonAsync(staging));
            Assert.DoesNotContain(Active, staging.Events);
        }

        await production.OrderAsync("a2");
        await production.UntilSentAsync();
        Assert.Equal(["a1", "a2"], await ValuesAsync());
        Assert.Single(production.Events, Active);
        Assert.False(await production.Admin.ResumeAsync(Cancellation));

        await using TestApp renamed = await StartOutboxAsync(other, Shop with { RelayId = "staging" });
        if (isCopy)
        {
            await renamed.UntilStatusAsync(static status => status.StopReason!.Contains("its id is 'staging'", StringComparison.Ordinal));
            Assert.True(await renamed.Admin.ResumeAsync(Cancellation));
        }

        await renamed.UntilSentAsync();
        Assert.Equal(["a1", "a2", "staging"], await ValuesAsync());
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_restored_database_stops_the_relay_until_it_is_resumed(Engine engine)
    {
        TestDatabase database = await Databases.NewAsync(engine);
        // The earliest backup that can have a record: no relay has run yet.
        await using (TestApp writer = await StartOutboxAsync(database, Quick with { RunsRelay = false }))
            await writer.OrderAsync("a1");
        TestDatabase backup = await Databases.CopyAsync(database);
        await using (TestApp original = await StartOutboxAsync(database with { Connection = $"{database.Connection};Pooling=false" }))
            await original.UntilSentAsync();

        await using TestApp restored = await StartOutboxAsync(backup);
        await restored.OrderAsync("a2");
        Assert.Contains("it was restored to an earlier time", await StopReasonAsync(restored));
        Assert.Equal(["a1"], await ValuesAsync());

        Assert.True(await restored.Admin.ResumeAsync(Cancellation));
        await restored.UntilSentAsync();
        Assert.Equal(["a1", "a1", "a2"], await ValuesAsync());
    }

    [Fact]
    public async Task A_restored_cluster_stops_the_relay_and_gets_the_missing_records_when_it_is_resumed()
    {
        TestDatabase database = await Databases.NewAsync(Engine.Sqlite);
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-outbox-");
        string original = Path.Combine(folder.FullName, "original"),
            backup = Path.Combine(folder.FullName, "backup");
        await SendAsync("a1");
        foreach (string file in Directory.EnumerateFiles(original, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(backup, Path.GetRelativePath(original, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        await SendAsync("a2");
        await using (TestKafka restored = await StartKafkaAsync(new TestKafkaOptions { DataDirectory = backup }))
        await using (TestApp app = await StartAsync(restored))
        {
            await app.OrderAsync("a3");
            Assert.Contains("the cluster was restored", await StopReasonAsync(app));
            Assert.True(await app.Admin.ResumeAsync(Cancellation));
            await app.UntilSentAsync();
            Assert.Equal(["a1", "a2", "a3"], (await restored.ReadAllAsync("orders")).Select(static record => record.Value));
        }

        folder.Delete(recursive: true);
        await using TestApp elsewhere = await StartAsync(Kafka);
        Assert.Contains("another cluster", await StopReasonAsync(elsewhere));
        Assert.DoesNotContain(await Kafka.Client.Admin.Topics.ListAsync(Cancellation), static topic => topic.Name == "outbox-shop");

        Task<TestApp> StartAsync(TestKafka kafka) =>
            TestApp.StartAsync(database, kafka.BootstrapServers, static added => added.AddOutbox<ShopDb>(Shop));

        async Task SendAsync(string value)
        {
            await using TestKafka kafka = await StartKafkaAsync(new TestKafkaOptions { DataDirectory = original });
            await using TestApp app = await StartAsync(kafka);
            await app.OrderAsync(value);
            await app.UntilSentAsync();
        }
    }

    private static async Task<string> StopReasonAsync(TestApp app)
    {
        string reason = (await app.UntilStatusAsync(static status => status.StopReason is not null)).StopReason!;
        HealthReportEntry health = await app.HealthAsync();
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("the relay has stopped", health.Description);
        return reason;
    }
}
