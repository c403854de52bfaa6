using Confluent.Kafka;
using Moldau.Compat.Adoption;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.Backups;

/// <summary>Tests the backup of a release without restore points.</summary>
[Trait("category", "long")]
public sealed class EarlierBackupTests : IDisposable
{
    private const int ArchivedLines = 30;

    private static readonly string[] Topics = ["plain", "tiered"];

    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());
    private readonly BackupStore _store = new();
    private readonly List<string> _lines = [.. Enumerable.Range(0, ArchivedLines).Select(LineOf)];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_backup_of_an_earlier_release_restores_and_continues_after_an_upgrade()
    {
        await using var folder = new AdoptedFolder([
            .. _store.Settings,
            .. ReleasedArchive.Keeping.Select(static each => (each.Key, each.Value)),
            ("remote.log.manager.task.interval.ms", "500"),
            ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
        ]);
        await ReleasedArchive.ExtractAsync("8fcaf312/backed-up", folder.Setup.Folder, Token);
        await ReleasedArchive.ExtractAsync("8fcaf312/backup", _store.Url, Token);
        await CheckAsync(_store.RestoreLastAsync(_moldau, Token));
        string[] objects = SegmentsOf("tiered");
        Assert.NotEmpty(objects);
        Assert.Empty((await _store.BackupAsync("list", Token)).EnumerateArray());

        await folder.RunAsync(_moldau, kill: false, () => ContinueAsync(folder.Client), Token);

        await _store.BackupAsync("verify", Token);
        Assert.Subset(SegmentsOf("tiered").ToHashSet(), objects.ToHashSet());
    }

    public void Dispose() => _store.Dispose();

    // Each line is a batch of 5 KB.
    private static string LineOf(int number) => $"{number}".PadRight(5000);

    private static string[] Read(NodeProcess node, string topic) =>
        ConfluentClient.Text(new ConfluentClient(node.Setup.Bootstrap).ReadAll(topic));

    // Points are taken as long as records arrive, and the catalog of the tiered topic becomes a change.
    private async Task ContinueAsync(ConfluentClient client)
    {
        Task<string> first = _store.NextPointAsync(Token);
        while (!first.IsCompleted || !Catalogs().Any(static file => File.ReadAllBytes(file) is [(byte)'D', ..]))
            await WriteAsync(client);
        await CheckAsync(_store.RestoreNewestAsync(_moldau, Token));
        await using NodeProcess point = await _store.RestoreAtAsync(_moldau, await first, Token);
        Assert.Equal(_lines.Take(ArchivedLines), Read(point, "plain").Take(ArchivedLines));
    }

    private string[] Catalogs() => Directory.GetFiles(_store.Url, "*.catalog", SearchOption.AllDirectories);

    private string[] SegmentsOf(string topic) =>
        Directory.GetFiles(Directory.GetDirectories(_store.Url, $"{topic}-*").Single(), "*.log", SearchOption.AllDirectories);

    private async Task WriteAsync(ConfluentClient client)
    {
        using IProducer<byte[]?, byte[]?> producer = client.Producer(static config => config.EnableIdempotence = true);
        _lines.Add(LineOf(_lines.Count));
        await Task.WhenAll(Topics.Select(topic => ConfluentClient.ProduceAsync(producer, topic, [_lines[^1]])));
    }

    private async Task CheckAsync(Task<NodeProcess> restore)
    {
        await using NodeProcess node = await restore;
        Assert.All(Topics, topic => Assert.Equal(_lines, Read(node, topic)));
    }
}
