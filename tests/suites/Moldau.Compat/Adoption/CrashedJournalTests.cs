using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.Adoption;

/// <summary>A directory with the journal of a crash goes to Apache Kafka and back, as docs/runbooks/rolling-back.md says.</summary>
[Trait("category", "long")]
public sealed class CrashedJournalTests : IAsyncDisposable
{
    private const string Topic = "wide";
    private const int Partitions = 20,
        WavesMax = 200;

    private readonly KafkaPeer _kafka = Client.RequirePeer();
    private readonly MoldauProgram _moldau = new(MoldauProgram.BuiltExecutable());

    // No checkpoint may flush the segments whose ends a power failure is to take.
    private readonly AdoptedFolder _folder = new(("log.initial.task.delay.ms", "3600000"));
    private readonly List<string> _written = [];
    private Dictionary<string, long> _onlyInJournal = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task After_a_power_failure_one_start_of_Moldau_gives_Kafka_every_record()
    {
        await _folder.RunAsync(_moldau, kill: true, WriteThroughJournalAsync, Token);
        foreach ((string segment, long length) in _onlyInJournal)
        {
            await using FileStream file = File.OpenWrite(segment);
            file.SetLength(length);
        }

        Assert.Contains("start this version of Moldau before any other program", await VerifyAsync(), StringComparison.Ordinal);
        await _folder.RunAsync(_moldau, kill: false, static () => Task.CompletedTask, Token);
        Assert.DoesNotContain("journal", await VerifyAsync(), StringComparison.Ordinal);
        await _folder.RunAsync(_kafka, kill: false, ReadAndWriteAsync, Token);
        await _folder.RunAsync(_moldau, kill: false, ReadAndWriteAsync, Token);
    }

    [Fact]
    public async Task After_a_kill_Kafka_starts_at_once_and_Moldau_then_discards_the_journal()
    {
        await _folder.RunAsync(_moldau, kill: true, WriteThroughJournalAsync, Token);
        Assert.Contains("the journal has nothing that the segments lack", await VerifyAsync(), StringComparison.Ordinal);
        await _folder.RunAsync(_kafka, kill: false, ReadAndWriteAsync, Token);
        Assert.Contains("the journal is not replayed into logs", await VerifyAsync(), StringComparison.Ordinal);
        await _folder.RunAsync(_moldau, kill: false, ReadAndWriteAsync, Token);
    }

    public ValueTask DisposeAsync() => _folder.DisposeAsync();

    // The first records of a log, and those that meet no other flush, are flushed in place.
    private async Task WriteThroughJournalAsync()
    {
        await _folder.Client.CreateTopicAsync(Topic, Partitions);
        while (_onlyInJournal.Count == 0)
        {
            Assert.True(_written.Count < WavesMax, "no record went through the journal");
            Dictionary<string, long> before = _folder
                .Files($"{Topic}-*", ".log")
                .ToDictionary(path => path, path => new FileInfo(path).Length);
            await WriteAsync();
            byte[] journal = [.. Directory.EnumerateFiles(_folder.Setup.DataFolder, "moldau.journal-*").SelectMany(File.ReadAllBytes)];
            _onlyInJournal = before
                .Where(each => journal.AsSpan().IndexOf(File.ReadAllBytes(each.Key).AsSpan((int)each.Value)) >= 0)
                .ToDictionary();
        }
    }

    // Each partition gets other bytes, so that a search in the journal finds only its own.
    private async Task WriteAsync()
    {
        _written.Add($"record {_written.Count}");
        using var producer = _folder.Client.Producer();
        await Task.WhenAll(
            Enumerable
                .Range(0, Partitions)
                .Select(each => ConfluentClient.ProduceAsync(producer, Topic, [$"{_written[^1]} of {each}"], each))
        );
    }

    private Task ReadAndWriteAsync()
    {
        for (int partition = 0; partition < Partitions; partition++)
            Assert.Equal(
                _written.Select(record => $"{record} of {partition}"),
                ConfluentClient.Text(_folder.Client.ReadAll(Topic, partition))
            );
        return WriteAsync();
    }

    private async Task<string> VerifyAsync() =>
        (await ChildProcess.RunAsync(_moldau.Executable, ["log", "verify", _folder.Setup.DataFolder], token: Token)).Output;
}
