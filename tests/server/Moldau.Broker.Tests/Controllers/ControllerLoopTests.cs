using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Controllers;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Metadata;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Controllers;

public sealed class ControllerLoopTests
{
    private readonly ManualScheduler scheduler = new();
    private readonly MemoryMetadataWriter log = new();
    private readonly Controller controller;
    private readonly ControllerLoop loop;

    public ControllerLoopTests()
    {
        controller = new Controller(
            new ControllerOptions
            {
                ClusterId = "c",
                NodeId = 1,
                QuorumNodeIds = [1],
                ConfigRules = new CatalogConfigRules(new Dictionary<string, string>()),
                Random = new ControllerRandom(scheduler),
            }
        );
        loop = new ControllerLoop(
            controller,
            log,
            1,
            BootstrapMetadata.Records(MetadataVersion.Latest),
            scheduler,
            new Purgatory(scheduler.Time),
            NullLogger.Instance
        );
        log.Loop = loop;
        log.Open(1, 0);
        loop.LeaderChanged(1, 1);
        loop.Start();
    }

    private static MetadataRecord Topic(string name, ulong id) => new(new TopicRecord { Name = name, TopicId = new Uuid(1, (long)id) }, 0);

    private Task<CommittedResult<string>> SubmitAsync(bool isAtomic, params MetadataRecord[] records) =>
        loop.SubmitAsync((_, _) => new ControllerResult<string>(records, "done", isAtomic), 0, Access.Unrestricted);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_record_that_cannot_be_replayed_fails_its_operation_and_reaches_no_log(bool isAtomic)
    {
        long before = (await SubmitAsync(isAtomic)).Offset;
        MetadataRecord unknown = new(new RemoveTopicRecord { TopicId = new Uuid(9, 9) }, 0);
        Assert.Equal(ErrorCode.UnknownServerError, (await SubmitAsync(isAtomic, Topic("a", 1), Topic("b", 2), unknown)).Error);
        Assert.Equal(1, log.Count);
        Assert.Equal(before, controller.LastOffset);
        Assert.Null(controller.Image.Topics.Find("a"));

        CommittedResult<string> next = await SubmitAsync(isAtomic, Topic("a", 1));
        Assert.Equal((ErrorCode.None, before + 1), (next.Error, next.Offset));
        Assert.NotNull(controller.Image.Topics.Find("a"));
    }

    [Fact]
    public async Task A_record_that_cannot_be_encoded_fails_its_operation_alone()
    {
        Assert.Equal(ErrorCode.UnknownServerError, (await SubmitAsync(true, Topic(new string('x', 40_000), 1))).Error);
        Assert.Equal(1, log.Count);
        Assert.Empty(controller.Image.Topics.All);
    }

    [Theory]
    [InlineData(300, 32_000, ErrorCode.RecordListTooLarge)]
    [InlineData(10_001, 1, ErrorCode.PolicyViolation)]
    public async Task A_change_that_is_too_large_fails_alone(int resources, int characters, ErrorCode expected)
    {
        string value = new('x', characters);
        ResourceChanges[] asked =
        [
            .. Enumerable
                .Range(0, resources)
                .Select(i => new ResourceChanges(
                    new ConfigResource(ConfigResourceType.ClientMetrics, $"r{i}"),
                    [new ConfigChange("metrics", ConfigOperation.Set, value)]
                )),
        ];
        CommittedResult<IReadOnlyList<ApiError>> answer = await loop.SubmitAsync(
            (core, _) => core.AlterConfigs(asked, false),
            1,
            Access.Unrestricted
        );
        Assert.Equal(expected, answer.Response?[0].Code ?? answer.Error);
        Assert.Equal(1, log.Count);
        Assert.Equal(ErrorCode.None, (await SubmitAsync(true, Topic("after", 1))).Error);
    }

    [Fact]
    public async Task An_operation_that_throws_fails_alone()
    {
        CommittedResult<string> answer = await loop.SubmitAsync<string>((_, _) => throw new FormatException(), 0, Access.Unrestricted);
        Assert.Equal(ErrorCode.UnknownServerError, answer.Error);
        Assert.Equal(
            ErrorCode.None,
            (await loop.SubmitAsync((_, _) => ControllerResult<string>.Of("alive"), 0, Access.Unrestricted)).Error
        );
    }

    [Fact]
    public async Task Operations_wait_for_commits_instead_of_filling_the_log()
    {
        await SubmitAsync(true);
        log.IsHeld = true;
        Task<CommittedResult<string>>[] all = [.. Enumerable.Range(1, 3_000).Select(i => SubmitAsync(true, Topic($"t{i}", (ulong)i)))];
        // Goes through the loop behind them.
        await loop.CommittedAsync([], 0, 0);
        Assert.Equal(ControllerLoop.UncommittedMetadataBatches, log.Uncommitted.Count);
        log.IsHeld = false;
        log.Commit();
        foreach (Task<CommittedResult<string>> one in all)
            Assert.Equal(ErrorCode.None, (await one).Error);
        Assert.Equal("t3000", controller.Image.Topics.Find(new Uuid(1, 3_000))?.Name);
    }

    [Fact]
    public async Task The_number_of_uncommitted_operations_is_limited()
    {
        await SubmitAsync(true);
        log.IsHeld = true;
        for (int i = 1; i <= ControllerLoop.UncommittedMetadataBatches + ControllerLoop.OperationsWaitingForCommits; i++)
            _ = SubmitAsync(true, Topic($"t{i}", (ulong)i));
        Assert.Equal(ErrorCode.NotController, (await SubmitAsync(true, Topic("refused", 1_000_000))).Error);
        log.IsHeld = false;
        log.Commit();
        Assert.Equal(ErrorCode.None, (await SubmitAsync(true, Topic("after", 1_000_001))).Error);
        Assert.Null(controller.Image.Topics.Find("refused"));
    }

    [Fact]
    public async Task A_change_of_several_batches_can_be_committed_in_part()
    {
        await SubmitAsync(true);
        log.IsHeld = true;
        MetadataRecord[] records = [.. Enumerable.Range(1, 25_000).Select(i => Topic($"t{i}", (ulong)i))];
        Task<CommittedResult<string>> change = SubmitAsync(false, records);
        await loop.CommittedAsync([], 0, 0);
        Assert.Equal(3, controller.UncommittedBatches);

        long first = Assert.Single(log.Uncommitted).BaseOffset;
        await loop.CommittedAsync(records[..10_000], first, first + 9_999);
        log.Close(2);
        loop.LeaderChanged(2, 2);
        Assert.Equal(ErrorCode.NotController, (await change).Error);
        Assert.Equal(10_000, controller.Image.Topics.All.Count());
    }

    [Fact]
    public async Task A_snapshot_commits_records_that_the_active_controller_has_replayed()
    {
        await SubmitAsync(true);
        log.IsHeld = true;
        Task<CommittedResult<string>> covered = SubmitAsync(true, Topic("a", 1)),
            later = SubmitAsync(true, Topic("b", 2));
        await loop.CommittedAsync([], 0, 0);
        await loop.SnapshotLoadedAsync([Topic("a", 1)], log.Uncommitted[0].LastOffset);
        Assert.Equal(ErrorCode.None, (await covered).Error);
        Assert.False(later.IsCompleted);
        log.Commit();
        Assert.Equal(ErrorCode.None, (await later).Error);
        Assert.Equal(["a", "b"], controller.Image.Topics.All.Select(static topic => topic.Name).Order());
    }

    [Fact]
    public async Task Leadership_that_was_lost_before_the_controller_learns_of_it_changes_nothing()
    {
        await SubmitAsync(true, Topic("a", 1));
        loop.LeaderChanged(-1, 2);
        log.Open(4, controller.LastOffset + 1);
        loop.LeaderChanged(1, 3);
        Assert.Equal(ErrorCode.NotController, (await SubmitAsync(true, Topic("b", 2))).Error);
        loop.LeaderChanged(-1, 3);
        loop.LeaderChanged(1, 4);
        Assert.Equal(ErrorCode.None, (await SubmitAsync(true, Topic("b", 2))).Error);
        Assert.Equal(["a", "b"], controller.Image.Topics.All.Select(static topic => topic.Name).Order());
    }
}
