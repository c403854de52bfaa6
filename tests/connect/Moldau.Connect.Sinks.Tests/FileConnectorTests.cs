using Moldau.Connect.Sources;

namespace Moldau.Connect.Sinks.Tests;

public sealed class FileConnectorTests : IDisposable
{
    private readonly string path = Path.GetTempFileName();

    public void Dispose() => File.Delete(path);

    [Fact]
    public async Task The_source_sends_complete_lines_with_any_line_end_and_continues_at_its_offset()
    {
        await File.WriteAllTextAsync(path, "\uFEFFä\r\nb\n\nc\rhalf");
        await using SourceTaskDriver source = Source();
        await source.StartAsync();

        IReadOnlyList<SourceRecord> first = await source.PollAsync(count: 4);
        await source.CommitAsync();
        await File.AppendAllTextAsync(path, " and whole\n");
        await source.StartAsync();

        Assert.Equal(
            ["ä", "b", "", "c", "half and whole"],
            first.Concat(await source.PollAsync(count: 1)).Select(static record => record.Value)
        );
        Assert.Equal(12L, Assert.Single(source.Offsets).Offset!["position"]);
    }

    [Fact]
    public async Task The_source_fails_when_its_file_has_become_shorter_than_its_offset()
    {
        await using SourceTaskDriver source = Source();
        source.SetOffset(new Dictionary<string, object?> { ["filename"] = path }, new Dictionary<string, object?> { ["position"] = 5 });
        await source.StartAsync();

        await Assert.ThrowsAsync<ConnectException>(() => source.PollAsync());
    }

    [Fact]
    public async Task The_sink_appends_the_text_that_Java_gives_each_value()
    {
        await File.WriteAllTextAsync(path, "earlier\n");
        await using SinkTaskDriver sink = await new SinkTaskDriver(
            new ConnectPlugins().AddSinks(),
            Config("connector.class=FileStreamSink", $"file={path}")
        ).Started();

        await sink.PutAsync([
            OrderAt(0, 1, "a"),
            Record(1, null),
            Record(2, null) with
            {
                Value = new Dictionary<object, object?> { ["n"] = 1e7 },
            },
        ]);
        await sink.CommitAsync();

        Assert.Equal("earlier\nStruct{id=1,item=a}\nnull\n{n=1.0E7}\n", await File.ReadAllTextAsync(path));
    }

    private SourceTaskDriver Source() =>
        new(new ConnectPlugins().AddSinks(), Config("connector.class=FileStreamSource", $"file={path}", "topic=lines"));
}
