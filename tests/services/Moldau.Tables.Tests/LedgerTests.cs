using System.Text;
using Microsoft.Extensions.Logging;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Tables.Definitions;
using Moldau.Testing;
using static Moldau.Tables.Tests.ChangeProofTests;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Tests that the accepted definitions outlast losses of the status topic and slow workers, and their limit.</summary>
public sealed class LedgerTests
{
    private const int IntervalSeconds = 5;

    [Theory]
    [InlineData("topic")]
    [InlineData("records")]
    [InlineData("entry")]
    public Task A_worker_restores_what_the_status_topic_has_lost(string loss) =>
        RunWithAclsAsync(async scene =>
        {
            await BeginWithoutAccessAsync(scene);
            if (loss == "topic")
                await scene.Kafka.Client.Admin.Topics.DeleteAsync([TableAdmin.StatusTopic]);
            else if (loss == "records")
                await RemoveRecordsAsync(scene);
            else
                await StoreAsync(scene, "table:t", null);
            await scene.PassAsync(4 * IntervalSeconds);
            await AssertStillPausedAsync(scene);
            Assert.Equal(0, scene.Store.Requests);
            await AssertWritableAsync(scene);
        });

    [Fact]
    public Task A_worker_that_remembers_corrects_one_that_has_started_after_the_loss() =>
        RunWithAclsAsync(async scene =>
        {
            SimulatedService worker = await BeginWithoutAccessAsync(scene);
            worker.Pause();
            await RemoveRecordsAsync(scene);
            scene.StartWorker();
            await scene.PassAsync(IntervalSeconds);
            Assert.Equal("User:bob", (await StoredAsync(scene)).Definition.Owner);
            worker.Resume();
            await scene.PassAsync(4 * IntervalSeconds);
            await AssertStillPausedAsync(scene);
            await AssertWritableAsync(scene);
        });

    [Fact]
    public Task An_entry_that_a_slow_worker_has_overwritten_is_stored_again() =>
        RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with { Ledger = TimeSpan.FromSeconds(IntervalSeconds) };
            await scene.BeginAsync("{'n':1}");
            LedgerEntry outdated = (await TableLedger.ReadAsync(scene.Kafka.Client, null, default)).Entries["t"];
            await scene.Admin.PauseAsync("t");
            await scene.PassAsync(3);
            await RemoveProofsAsync(scene);
            await StoreAsync(scene, "table:t", outdated.ToBytes());
            await scene.PassAsync(2 * IntervalSeconds);
            Assert.True((await StoredAsync(scene)).Definition.IsPaused);
        });

    [Fact]
    public Task A_table_runs_on_while_the_ledger_cannot_be_read_in_time() =>
        RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with { Ledger = TimeSpan.FromSeconds(IntervalSeconds) };
            await scene.BeginAsync("{'n':1}");
            scene.Kafka.FailNext(ApiKey.ListOffsets, ErrorCode.NotLeaderOrFollower, int.MaxValue);
            await scene.PassAsync(45);
            Assert.Single((await scene.Kafka.Client.Admin.Groups.DescribeAsync(TableAdmin.WorkerGroup)).Members);
            scene.Kafka.FailNext(ApiKey.ListOffsets, ErrorCode.NotLeaderOrFollower, 0);
            Assert.Equal(2, (await scene.WriteAsync("{'n':2}")).Rows);
        });

    [Theory]
    [InlineData("delete", "is not compacted")]
    [InlineData("compact,delete", "has a finite retention")]
    public Task A_status_topic_that_loses_records_is_a_problem_of_each_table(string policy, string problem) =>
        RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with { Ledger = TimeSpan.FromSeconds(IntervalSeconds) };
            await scene.BeginAsync("{'n':1}");
            await SetPolicyAsync(scene, policy);
            TableStatus reported = await scene.UntilAsync(static status => status.Problem is not null);
            Assert.Equal(TableState.Running, reported.State);
            Assert.Contains(problem, reported.Problem!.Message);
            await SetPolicyAsync(scene, "compact");
            await scene.UntilAsync(static status => status.Problem is null);
        });

    [Fact]
    public Task Beyond_the_limit_of_names_a_creation_fails_and_skipped_records_are_logged() =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync();
            await scene.ProduceAsync(
                Enumerable.Range(0, TableLedger.EntriesMax).Select(static n => TableTopics.DefinitionRecord($"deleted{n}", default))
            );
            var refusal = await Assert.ThrowsAsync<TableException>(() =>
                scene.Admin.CreateAsync(Definition with { Name = "u", Destination = Folder + "2" })
            );
            Assert.Contains("no room for the name 'u'", refusal.Message);
            var log = new LogLines();
            await TableLedger.ReadAsync(scene.Kafka.Client, log, default);
            Assert.Contains(log.Lines, static line => line.StartsWith("Records of _moldau_tables are skipped", StringComparison.Ordinal));
        });

    // Leaves a table whose owner may not read, an ignored record that names another owner, and no proof.
    private static async Task<SimulatedService> BeginWithoutAccessAsync(Scene scene)
    {
        scene.Pacing = scene.Pacing with { Ledger = TimeSpan.FromSeconds(IntervalSeconds) };
        await scene.CreateAsync(Definition with { Owner = "alice" });
        await scene.ProduceAsync(1, 1);
        SimulatedService worker = scene.StartWorker();
        await scene.UntilAsync(static status => status.Problem?.Cause == TableFailure.Access);
        StoredTable table = await StoredAsync(scene);
        table = table with { Change = TableChangeKind.Alter, Definition = table.Definition with { Owner = "User:bob" } };
        await WriteAsync(scene, table.ToBytes());
        await scene.PassAsync(3);
        await RemoveProofsAsync(scene);
        return worker;
    }

    private static async Task AssertStillPausedAsync(Scene scene)
    {
        StoredTable table = await StoredAsync(scene);
        Assert.Equal("User:alice", table.Definition.Owner);
        Assert.Single(await scene.Admin.ListIgnoredAsync());
        await scene.UntilAsync(static status => status is { State: TableState.Paused, Problem.Cause: TableFailure.Access });
    }

    // Only the accepted owner gets access, so rows also show that the ignored record has no effect.
    private static async Task AssertWritableAsync(Scene scene)
    {
        await scene.Kafka.Client.Admin.Acls.CreateAsync([new AclEntry(ResourceType.Topic, "t", "User:alice", AclOperation.Read)]);
        await scene.WriteAsync("{'n':2}");
        await scene.AssertNumbersAsync(1, 2);
    }

    private static async Task StoreAsync(Scene scene, string key, byte[]? value) =>
        await scene.Kafka.ProduceAsync(new ProducerRecord(TableAdmin.StatusTopic, Encoding.UTF8.GetBytes(key), value) { Partition = 0 });

    // As retention does.
    private static async Task RemoveRecordsAsync(Scene scene)
    {
        await SetPolicyAsync(scene, "delete");
        await scene.PassAsync(1);
        await scene.Kafka.Client.Admin.Partitions.DeleteRecordsAsync(
            new Dictionary<TopicPartition, long> { [new(TableAdmin.StatusTopic, 0)] = -1 }
        );
    }

    private static async Task SetPolicyAsync(Scene scene, string policy) =>
        await scene.Kafka.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, TableAdmin.StatusTopic),
            [new ConfigChange("cleanup.policy", ConfigOperation.Set, policy)]
        );

    private sealed class LogLines : ILogger
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Lines.Add(formatter(state, exception));
    }
}
