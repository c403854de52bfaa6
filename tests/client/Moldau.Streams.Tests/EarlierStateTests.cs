using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Continues offsets and changelogs that release 61ca94c8 has written. A value is its time in seconds.</summary>
public sealed class EarlierStateTests
{
    // Of the prices 1 and 65, and the orders 10 and 70.
    private static readonly (string Topic, string Metadata)[] Offsets =
    [
        ("orders", "AgAAAAAAARFwAAAAAQAAAANyOnIAAAAAAAAAAA=="),
        (
            "prices",
            "AgAAAAAAAP3oAAAABQAAAAhzOnByaWNlc0QhwekRjwQ/AAAAFnQ6cHJpY2VzLXJlcGxhY2VkLXJvd3MAAAAAAAD96AAAAAN0Om4AAAAAAAERcAAAAAFuAAAAAAAB"
                + "EXAAAAAKYjplNTA1ZGEyNAAAAAAAAAPo"
        ),
        (
            "app-r-repartition",
            "AgAAAAAAARFwAAAABQAAAANzOm7B/l5ANPw11wAAABZ0OnByaWNlcy1yZXBsYWNlZC1yb3dzAAAAAAAA/egAAAADdDpuAAAAAAABEXAAAAABbgAAAAAAARFwAAAA"
                + "CmI6ZTUwNWRhMjQAAAAAAAAD6A=="
        ),
    ];

    private static readonly (string Store, string Key, string Value, int Seconds)[] Changelogs =
    [
        ("prices", "61", "31", 1),
        ("prices", "61", "3635", 65),
        ("prices-replaced-rows", "6100000000000003E800000000", "00", 1),
        ("prices-replaced-rows", "61000000000000FDE800000000", "0131", 65),
        ("n", "61000000000000000000000000", "31", 10),
        ("n", "61000000000000EA6000000000", "3635", 70),
    ];

    [Fact]
    public async Task Rows_open_windows_and_clocks_continue()
    {
        TopologyDriver driver = Drive(static app =>
            app.Stream<string, string>("orders", TimeOf)
                .Repartition("r")
                .Join(app.Table<string, string>("prices", time: TimeOf), static (_, price) => price)
                .GroupByKey()
                .Window(Windowing.Tumbling(Seconds(60), default))
                .Aggregate("n", static (first, second) => $"{first}+{second}")
                .WhenClosed()
                .To("out")
        );
        foreach ((string topic, string metadata) in Offsets)
        {
            driver.Append($"{topic} a 0", $"{topic} a 0");
            driver.Application.Committed[new TopicPartition(topic, 0)] = new TaskOffset(new TopicPartition(topic, 0), 2, metadata);
        }

        foreach ((string store, string key, string value, int seconds) in Changelogs)
            driver.Application.Append(
                new ProducerRecord($"app-{store}-changelog", Convert.FromHexString(key), Convert.FromHexString(value))
                {
                    Timestamp = At(seconds),
                }
            );
        await driver.RestartAsync();
        await driver.SendAsync("orders a 59", "orders a 80", "prices a ~ 9000", "orders a 90", "prices a 100", "orders a 120");
        Assert.Equal(["a 60-120 65+65"], await driver.TakeWindowsAsync<string>());
        Assert.Equal(["Late"], driver.Warnings.Select(static warning => warning.Split(' ')[0]));
    }

    private static DateTimeOffset TimeOf(string value) => At(int.Parse(value));
}
