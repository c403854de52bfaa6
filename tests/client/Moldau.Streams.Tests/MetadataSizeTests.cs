using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that the metadata of offsets fits into the default of <c>offset.metadata.max.bytes</c>.</summary>
public sealed class MetadataSizeTests
{
    private const int CharsMax = 4096;
    private const string Letters = "abcdefghijklmnopqrstuvwxyz0123456789";

    [Theory, InlineData(2), InlineData(8), InlineData(20), InlineData(60), InlineData(200)]
    public void All_entries_fit_for_as_many_stores_of_windows_as_fit_without_watermarks(int nameChars)
    {
        const long NowMs = 1_800_000_000_000;
        var random = new Random(nameChars);
        Dictionary<string, long> entries = [];

        // After a head of 13 bytes, a store has its shape, its clock, its close time and the end of its changelog.
        for (int left = ((CharsMax / 4 * 3) - 13) / (62 + (3 * nameChars)); left > 0; left--)
        {
            string name = random.GetString(Letters, nameChars);
            (entries[$"s:{name}"], entries[$"t:{name}"], entries[name]) = (random.NextInt64(), Recent(), Recent());
            (entries[TaskMemory.ShortKey('h', name)], entries[TaskMemory.ShortKey('e', name)]) = (Recent(), Recent());
            (entries[TaskMemory.ShortKey('k', name)], entries[TaskMemory.ShortKey('c', name)]) = (random.Next(100_000), random.Next());
        }

        string text = new OffsetMetadata(NowMs, entries).ToString();
        Assert.InRange(text.Length, 1, CharsMax);
        OffsetMetadata read = OffsetMetadata.Parse(text);
        Assert.Equal(NowMs, read.PartitionTimeMs);
        Assert.Equal(entries, read.Entries);

        long Recent() => NowMs - random.Next(3_600_000);
    }

    [Fact]
    public void Metadata_that_fits_keeps_the_layout_of_Kafka_Streams()
    {
        string text = new OffsetMetadata(5, new Dictionary<string, long> { [new string('a', 3047)] = 7 }).ToString();
        Assert.Equal((CharsMax, 2), (text.Length, Convert.FromBase64String(text)[0]));
    }

    [Theory, InlineData("gg=="), InlineData("gn////8A"), InlineData("ggAAAAkBAgME")]
    public void Damaged_compressed_metadata_counts_as_none(string text) => Assert.Same(OffsetMetadata.None, OffsetMetadata.Parse(text));

    [Fact]
    public async Task Twenty_five_stores_of_windows_close_in_parts_with_a_restart_after_each_commit()
    {
        TopologyDriver driver = Drive(
            static app =>
            {
                var random = new Random(1);
                var grouped = app.Stream<string, string>("in").GroupBy(static value => value, "by-value");
                for (int i = 0; i < 25; i++)
                    grouped
                        .Window(Windowing.Tumbling(Seconds(60 + i), TimeSpan.Zero))
                        .Count(random.GetString(Letters, 20))
                        .WhenClosed()
                        .To("out");
            },
            new() { ResultsPerStep = 1 }
        );
        driver.Stop();
        await driver.SendAsync("in k a 1800000000", "in k b 1800000000", "in k a 1800001000");
        List<string> committed = [];
        for (int round = 0; round < 40; round++)
        {
            foreach (MemoryTask task in driver.Application.Tasks)
            {
                task.Restart();
                task.Poll();
                await task.ProcessAsync(CancellationToken.None);
                await task.CommitAsync(CancellationToken.None);
                committed.AddRange(driver.Application.Committed.Values.Select(static offset => offset.Metadata!));
            }
        }

        await driver.RestartAsync();
        Assert.Equal(50, driver.Application.Topics.Of("out").Count);
        Assert.Contains(committed, static text => Convert.FromBase64String(text)[0] != 2);
        Assert.All(committed, static text => Assert.InRange(text.Length, 1, CharsMax));
    }
}
