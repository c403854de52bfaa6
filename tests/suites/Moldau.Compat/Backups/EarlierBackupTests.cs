using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.Backups;

/// <summary>Tests the backup across releases. <c>MOLDAU_WITHOUT_POINTS</c> names the executable of one without restore points.</summary>
[Trait("category", "long")]
public sealed class EarlierBackupTests : IDisposable
{
    private static readonly Dictionary<string, Dictionary<string, string>> Topics = new()
    {
        ["plain"] = [],
        ["tiered"] = new()
        {
            ["remote.storage.enable"] = "true",
            ["internal.segment.bytes"] = "8192",
            ["local.retention.bytes"] = "1",
        },
    };

    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());
    private readonly BackupStore _store = new();
    private readonly List<string> _lines = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_backup_of_an_earlier_release_restores_and_continues_after_an_upgrade()
    {
        string? path = Environment.GetEnvironmentVariable("MOLDAU_WITHOUT_POINTS");
        Assert.SkipWhen(path is null, "an earlier release is not on this machine: set MOLDAU_WITHOUT_POINTS");
        await using var folder = new AdoptedFolder([
            .. _store.Settings,
            ("remote.log.manager.task.interval.ms", "500"),
            ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
        ]);
        await folder.RunAsync(new MoldauProgram(path), kill: false, () => BeginAsync(folder.Client), Token);
        string[] objects = SegmentsOf("tiered");
        Assert.NotEmpty(objects);
        Assert.Empty((await _store.BackupAsync("list", Token)).EnumerateArray());

        await folder.RunAsync(_moldau, kill: false, () => ContinueAsync(folder.Client), Token);

        await _store.BackupAsync("verify", Token);
        Assert.Subset(SegmentsOf("tiered").ToHashSet(), objects.ToHashSet());
    }

    public void Dispose() => _store.Dispose();

    private static async Task CreateAsync(ConfluentClient client)
    {
        using IAdminClient admin = client.Admin();
        await admin.CreateTopicsAsync(
            Topics.Select(static topic => new TopicSpecification
            {
                Name = topic.Key,
                NumPartitions = 1,
                ReplicationFactor = 1,
                Configs = topic.Value,
            })
        );
    }

    private static string[] Read(NodeProcess node, string topic) =>
        ConfluentClient.Text(new ConfluentClient(node.Setup.Bootstrap).ReadAll(topic));

    private async Task BeginAsync(ConfluentClient client)
    {
        await CreateAsync(client);
        await WriteAsync(client, 30);
        await CheckAsync(_store.RestoreNewestAsync(_moldau, Token));
    }

    // Points are taken as long as records arrive, and the catalog of the tiered topic becomes a change.
    private async Task ContinueAsync(ConfluentClient client)
    {
        Task<string> first = _store.NextPointAsync(Token);
        while (!first.IsCompleted || !Catalogs().Any(static file => File.ReadAllBytes(file) is [(byte)'D', ..]))
            await WriteAsync(client, 1);
        await CheckAsync(_store.RestoreNewestAsync(_moldau, Token));
        await using NodeProcess point = await _store.RestoreAtAsync(_moldau, await first, Token);
        Assert.Equal(_lines.Take(30), Read(point, "plain").Take(30));
    }

    private string[] Catalogs() => Directory.GetFiles(_store.Url, "*.catalog", SearchOption.AllDirectories);

    private string[] SegmentsOf(string topic) =>
        Directory.GetFiles(Directory.GetDirectories(_store.Url, $"{topic}-*").Single(), "*.log", SearchOption.AllDirectories);

    // Each line is a batch of 5 KB.
    private async Task WriteAsync(ConfluentClient client, int count)
    {
        using IProducer<byte[]?, byte[]?> producer = client.Producer(static config => config.EnableIdempotence = true);
        for (; count > 0; count--)
        {
            _lines.Add($"{_lines.Count}".PadRight(5000));
            await Task.WhenAll(Topics.Keys.Select(topic => ConfluentClient.ProduceAsync(producer, topic, [_lines[^1]])));
        }
    }

    private async Task CheckAsync(Task<NodeProcess> restore)
    {
        await using NodeProcess node = await restore;
        Assert.All(Topics.Keys, topic => Assert.Equal(_lines, Read(node, topic)));
    }
}
