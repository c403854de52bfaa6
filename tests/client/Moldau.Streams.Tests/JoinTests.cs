using Moldau.Client.Producing;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

public sealed class JoinTests
{
    [Fact]
    public async Task A_left_join_gives_no_result_of_its_own_for_a_record_that_finds_a_partner_later() // KAFKA-10847, KAFKA-13721
    {
        TopologyDriver driver = Outer(Windowing.Within(Seconds(10), Seconds(5)), left: true);
        await driver.SendAsync("l a 1 0", "l b 2 0", "r x 9 15");
        await driver.RestartAsync();
        await driver.SendAsync("r a 3 10");
        Assert.Equal(["a 1+3"], await driver.TakeAsync());
        await driver.SendAsync("r x 9 15.001");
        Assert.Equal(["b 2+"], await driver.TakeAsync());
    }

    [Fact]
    public async Task The_sides_of_an_outer_join_close_by_their_own_lengths() // KAFKA-15417
    {
        TopologyDriver driver = Outer(Windowing.Between(before: Seconds(1), after: Seconds(100), grace: default));
        await driver.SendAsync("l a 1 0", "r b 2 5", "l x 9 7");
        Assert.Equal(["b +2"], await driver.TakeAsync());
        await driver.SendAsync("r a 3 100");
        Assert.Equal(["a 1+3"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_record_without_a_key_is_repartitioned_only_for_a_left_join_as_in_Kafka_Streams()
    {
        TopologyDriver driver = Drive(app =>
        {
            var input = app.Stream<string, string>("in");
            input.Repartition("plain").To("out");
            input.Repartition("first").Repartition("second").LeftJoin(app.Table<string, string>("rows"), (a, b) => $"{a}+{b}").To("out");
        });
        await driver.SendAsync("in ~ x");
        Assert.Equal(["~ x+"], await driver.TakeAsync());
        Assert.Equal(["NullKeyOrValue in 'sink app-plain-repartition': in-0, offset 0"], driver.Warnings);
    }

    [Fact]
    public async Task A_tombstone_expires_no_records_of_its_side_as_in_the_default_store_of_Kafka_Streams()
    {
        TopologyDriver driver = Drive(app =>
            app.Stream<string, string>("l")
                .Join(app.Stream<string, string>("r"), Windowing.Within(Seconds(6), default), (a, b) => a + b, "j")
                .To("out")
        );
        await driver.SendAsync("r a 1 27", "r a 2 30", "r b ~ 41", "l a x 33");
        Assert.Equal(["a x1", "a x2"], await driver.TakeAsync());
    }

    [Fact]
    public async Task Records_with_the_same_key_and_time_are_kept_apart_over_a_restart()
    {
        TopologyDriver driver = Outer(Windowing.Within(Seconds(10), default));
        await driver.SendAsync("l a 1 5");
        await driver.RestartAsync();
        await driver.SendAsync("l a 2 5", "r a 3 5", "r x 9 99");
        Assert.Equal(["a 1+3", "a 2+3"], await driver.TakeAsync());
    }

    [Theory]
    [InlineData(false, "o1 ~")]
    [InlineData(true, "o1 c2+")]
    public async Task A_foreign_key_that_changes_to_a_missing_row_leaves_no_stale_result(bool left, string expected) // KAFKA-9244, KAFKA-18713
    {
        TopologyDriver driver = Foreign(left);
        await driver.SendAsync("customers c1 A", "orders o1 c1", "orders o1 c2", "customers c1 B");
        Assert.Equal(["o1 c1+A", expected], await driver.TakeAsync());
    }

    [Theory]
    [InlineData(false, "o1 ~")]
    [InlineData(true, "o1 none+")]
    public async Task A_foreign_key_that_becomes_null_leaves_no_stale_result(bool left, string expected) // KAFKA-16394, KAFKA-16407
    {
        TopologyDriver driver = Foreign(left);
        await driver.SendAsync("customers c1 A", "orders o1 c1", "orders o1 none", "customers c1 B", "orders o1 c1");
        Assert.Equal(["o1 c1+A", expected, "o1 c1+B"], await driver.TakeAsync());
    }

    [Theory]
    [InlineData("orders o1 c2", "orders o1 c2'")]
    [InlineData("orders o1 none", "orders o1 none'")]
    [InlineData("orders o1 none", "orders o1 ~")]
    public async Task A_change_that_outdates_the_deletion_of_a_result_leaves_no_stale_result(string first, string second)
    {
        TopologyDriver driver = Foreign(left: false);
        await driver.SendAsync("customers c1 A", "orders o1 c1");
        driver.Append(first, second);
        await driver.CommitAllAsync();
        Assert.Equal(["o1 c1+A", "o1 ~"], await driver.TakeAsync());
    }

    [Fact]
    public async Task An_empty_foreign_row_is_not_a_missing_one()
    {
        TopologyDriver driver = Foreign(left: false);
        await driver.WriteAsync("customers", "c1", "");
        await driver.SendAsync("orders o1 c1");
        Assert.Equal(["o1 c1+"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_deletion_that_reaches_both_sides_of_a_join_deletes_the_result()
    {
        TopologyDriver driver = Drive(app =>
        {
            var table = app.Table<string, string>("in");
            table
                .Join(table.Select(value => value + "'"), (a, b) => a + b)
                .Materialize("joined")
                .GroupBy(value => value, "by-value")
                .Count("counts");
        });
        await driver.SendAsync("in a 1", "in a 2", "in b 2", "in a ~");
        Assert.Equal([new("b", "22'")], driver.ReadStore<string, string>("joined"));
        Assert.Equal([new("11'", 0), new("22'", 1)], driver.ReadStore<string, long>("counts"));
    }

    [Fact]
    public async Task A_key_in_the_wrong_partition_of_a_join_is_reported()
    {
        TopologyDriver driver = Drive(
            app => app.Stream<string, string>("in").Join(app.Table<string, string>("rows"), (a, b) => a + b),
            new() { Partitions = 10 }
        );

        // Java's murmur2 of "foobar" is -790332482, which gives partition 6.
        await driver.WriteAsync(new ProducerRecord("in", "foobar"u8.ToArray(), "x"u8.ToArray()) { Partition = 6 });
        await driver.WriteAsync(new ProducerRecord("rows", "foobar"u8.ToArray(), "x"u8.ToArray()) { Partition = 1 });
        Assert.Equal(["WrongPartition in 'source rows': rows-1, offset 0"], driver.Warnings);
        Assert.Equal(6, driver.Application.Incidents[0].ExpectedPartition);
    }

    [Fact]
    public async Task All_windows_of_a_key_go_to_the_partition_of_the_key()
    {
        TopologyDriver driver = Drive(
            app =>
                app.Stream<string, string>("in")
                    .GroupByKey()
                    .Window(Windowing.Tumbling(Seconds(1), default))
                    .Count("n")
                    .ToStream()
                    .To("out"),
            new() { Partitions = 10 }
        );
        await driver.SendAsync("in foobar x 1", "in foobar x 2", "in foobar x 3");
        Assert.Equal([6, 6, 6], (await driver.ReadAsync<Windowed<string>, long>("out")).Select(record => record.Partition.Partition));
    }

    private static TopologyDriver Outer(JoinWindow window, bool left = false) =>
        Drive(app =>
        {
            var (l, r) = (app.Stream<string, string>("l"), app.Stream<string, string>("r"));
            (left ? l.LeftJoin(r, window, (a, b) => $"{a}+{b}", "j") : l.OuterJoin(r, window, (a, b) => $"{a}+{b}", "j")).To("out");
        });

    private static TopologyDriver Foreign(bool left) =>
        Drive(app =>
        {
            var (orders, customers) = (app.Table<string, string>("orders"), app.Table<string, string>("customers"));
            Func<string, string?> customerOf = order => order[0] == 'c' ? order[..2] : null;
            (
                left
                    ? orders.LeftJoin(customers, customerOf, (a, b) => $"{a}+{b}", "j")
                    : orders.Join(customers, customerOf, (a, b) => $"{a}+{b}", "j")
            )
                .ToStream()
                .To("out");
        });
}
