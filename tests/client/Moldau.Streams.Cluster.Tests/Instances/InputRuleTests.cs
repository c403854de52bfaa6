using System.Globalization;
using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Cluster.Tests.Disk;
using Moldau.Streams.Tests.Generated;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests the end, the lag and the gaps of input partitions.</summary>
public sealed class InputRuleTests
{
    [Fact]
    public Task Orders_meet_customers_that_were_written_before_them_in_open_transactions() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("customers");
            Machine one = await new Machine(kafka, "one", Customers).RunAsync();
            await WriteInTransactionsAsync(kafka, "customers", orders: 20, perTransaction: 5, isBefore: true);
            Assert.Equal(Keys(20).Select(static key => $"{key}=row"), await one.OutputAsync("out", 20));
            Assert.Empty(one.Status!.Problems);
        });

    [Fact]
    public Task Orders_wait_for_their_payments_in_long_transactions_and_the_status_says_so() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync("payments");
            Machine one = await new Machine(kafka, "one", Payments).RunAsync();
            Task writing = WriteInTransactionsAsync(kafka, "payments", orders: 80, perTransaction: 80, isBefore: false);
            await one.UntilProblemAsync("waited for an open transaction in payments-0");
            Assert.Equal("an open transaction in payments-0", Assert.Single(one.Status!.Watermarks).HeldBy);
            await writing;
            Assert.Equal(Keys(80).Select(static key => $"{key}=row"), await one.OutputAsync("out", 80));
            await one.UntilAsync(() => one.Status!.Problems.Count == 0);
        });

    [Fact]
    public Task A_wait_is_logged_at_once_and_resolved_while_the_status_shows_records_with_wrong_times() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync("payments");
            Machine one = await new Machine(kafka, "one", Payments).RunAsync();
            await kafka.ProduceAsync(Record("in", "early", "x") with { Timestamp = kafka.Time.GetUtcNow().AddMinutes(10) });
            await one.UntilProblemAsync("the time of a record is ahead");
            Task writing = WriteInTransactionsAsync(kafka, "payments", orders: 70, perTransaction: 70, isBefore: false);
            await one.UntilProblemAsync("waited for an open transaction");
            Assert.Contains(one.Entries, static entry =>
                entry.Id == 601 && entry.Text.Contains("open transaction", StringComparison.Ordinal)
            );
            await writing;
            await kafka.WaitAsync(3);
            Assert.Contains(one.Entries, static entry =>
                entry.Id == 602 && entry.Text.Contains("open transaction", StringComparison.Ordinal)
            );
            Mentions(Assert.Single(one.Status!.Problems), "the time of a record is ahead");
        });

    [Theory]
    [InlineData("Table", false), InlineData("Table", true), InlineData("ToTable", false), InlineData("ToTable", true)]
    [InlineData("Materialize", false), InlineData("Materialize", true), InlineData("filtered", false)]
    public Task A_backlog_is_joined_with_the_rows_that_compaction_has_left(string table, bool repartitions) =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("customers");
            foreach ((string topic, string value) in new[] { ("customers", "old"), ("in", "x"), ("customers", "new") })
                await WriteAsync(kafka, topic, Keys(100), value);
            await kafka.CompactAsync(Record("customers", "roll", "x"));

            // From here on the history is complete.
            await WriteAsync(kafka, "in", ["k0"], "x");
            await WriteAsync(kafka, "customers", ["k0"], "newest");
            await WriteAsync(kafka, "in", ["k0", "nobody"], "x");
            Machine one = new(kafka, "one", app => Customers(app, table, repartitions));
            string[] joined = await one.Start().OutputAsync("out", 102);
            Assert.Equal([.. Keys(100).Select(static key => $"{key}=new"), "k0=new", "k0=newest"], joined);
            await one.UntilProblemAsync("compaction has removed records of customers-0");
        });

    [Fact]
    public Task A_compacted_table_that_is_older_than_all_orders_is_no_problem() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("customers");
            await WriteAsync(kafka, "customers", ["a", "a"], "row");
            await kafka.CompactAsync(Record("customers", "roll", "x"));
            await WriteAsync(kafka, "in", ["a"], "x");
            Machine one = new(kafka, "one", Customers);
            Assert.Equal(["a=row"], await one.Start().OutputAsync("out", 1));
            await kafka.WaitAsync(2);
            Assert.Empty(one.Status!.Problems);
        });

    [Theory, InlineData("Table", false), InlineData("Table", true), InlineData("ToTable", false)]
    public Task A_first_start_on_a_busy_compacted_table_is_no_problem_if_each_order_has_its_row(string table, bool repartitions) =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("customers");
            await WriteAsync(kafka, "customers", ["a", "a"], "first");
            await kafka.CompactAsync(Record("customers", "roll", "x"));
            foreach ((string topic, string value) in new[] { ("in", "x"), ("customers", "second"), ("in", "x"), ("customers", "third") })
                await WriteAsync(kafka, topic, ["a"], value);
            Machine one = new(kafka, "one", app => Customers(app, table, repartitions));
            Assert.Equal(["a=first", "a=second"], await one.Start().OutputAsync("out", 2));
            await kafka.WaitAsync(2);
            Assert.Empty(one.Status!.Problems);
        });

    [Fact]
    public Task A_customer_that_was_deleted_before_an_order_and_returns_later_is_not_joined() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("customers");
            await WriteAsync(kafka, "customers", ["a", "a", "b"], "old");
            await kafka.CompactAsync(Record("customers", "roll", "x"));
            await WriteAsync(kafka, "customers", ["a"], null);
            await WriteAsync(kafka, "in", ["a", "b"], "x");
            await WriteAsync(kafka, "customers", ["a"], "new");
            Assert.Equal(["b=old"], await new Machine(kafka, "one", Customers).Start().OutputAsync("out", 1));
        });

    [Fact]
    public Task A_compacted_table_behind_a_repartition_topic_cannot_read_ahead_and_says_so() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("customers");
            await WriteAsync(kafka, "customers", ["a", "a"], "row");
            await kafka.CompactAsync(Record("customers", "roll", "x"));
            Machine one = new(kafka, "one", static app => Customers(app, "Repartition", repartitions: false));
            await one.Start().UntilProblemAsync("compaction has removed records of customers-0");
        });

    [Theory, InlineData(false), InlineData(true)]
    public Task A_restart_within_a_gap_continues_its_join_and_reads_ahead_again_only_without_its_files(bool losesDisk) =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("customers");
            foreach ((string topic, string value) in new[] { ("customers", "old"), ("in", "x"), ("customers", "new") })
                await WriteAsync(kafka, topic, Keys(60), value);
            await kafka.CompactAsync(Record("customers", "roll", "x"));
            DateTimeOffset written = kafka.Time.GetUtcNow().AddSeconds(-16);
            (int reads, Machine one) = (0, null!);
            one = new(kafka, "one", app =>
                app.Stream<string, string>("in")
                    .Join(app.Table<string, string>("customers", time: Count), static (_, row) => row)
                    .SelectAsync(SlowAsync)
                    .To("out")
            );
            await one.Start().OutputAsync("out", 1);
            await one.StopAsync();
            Assert.InRange((await kafka.ReadAllAsync("out")).Count, 1, 50);
            if (losesDisk)
                one.Storage = new SimulatedStorage(1);
            reads = 0;
            Assert.Equal(Keys(60).Select(static key => $"{key}=new"), await one.Start().OutputAsync("out", 60));
            await kafka.WaitAsync(2);
            Assert.Equal(losesDisk ? 2 : 1, reads / 60);

            DateTimeOffset Count(string row)
            {
                reads += row == "new" ? 1 : 0;
                return written;
            }

            async Task<string> SlowAsync(string row, CancellationToken stop)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), one.Service.Time, stop);
                return row;
            }
        });

    [Fact]
    public Task A_restart_during_the_first_load_of_an_old_compacted_table_does_not_read_it_from_its_start_again() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("customers");
            await WriteAsync(kafka, "customers", [.. Keys(60).SelectMany(static key => new[] { key, key })], "row");
            await kafka.CompactAsync(Record("customers", "roll", "x"));
            await kafka.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, "customers"),
                [new("delete.retention.ms", ConfigOperation.Set, "15000")]
            );
            // The output has the event time of 1970.
            await kafka.Client.Admin.Configs.AlterAsync(
                new(ConfigResourceType.Topic, "out"),
                [new("retention.ms", ConfigOperation.Set, "-1")]
            );
            (int reads, Machine one) = (0, null!);
            one = new(kafka, "one", app => app.Table<string, string>("customers", time: Count).ToStream().SelectAsync(SlowAsync).To("out"));
            await one.Start().OutputAsync("out", 1);
            await one.StopAsync();
            (int done, reads) = ((await kafka.ReadAllAsync("out")).Count, 0);
            Assert.InRange(done, 1, 50);
            await one.Start().OutputAsync("out", 61);
            Assert.Equal(60 - done, reads);

            DateTimeOffset Count(string row)
            {
                reads += row == "row" ? 1 : 0;
                return DateTimeOffset.UnixEpoch;
            }

            async Task<string> SlowAsync(string row, CancellationToken stop)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), one.Service.Time, stop);
                return row;
            }
        });

    [Theory, InlineData("Table", false), InlineData("Table", true), InlineData("ToTable", false), InlineData("Materialize", false)]
    public Task A_row_whose_tombstone_was_compacted_away_during_a_stop_is_deleted(string table, bool losesDisk) =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("cards");
            await WriteAsync(kafka, "cards", ["kept", "deleted", "changed"], "allowed");
            Machine one = new(kafka, "one", app =>
            {
                Table<string, string> cards = TableOf(app, "cards", table);
                app.Stream<string, string>("in").LeftJoin(cards, static (_, card) => card ?? "refused").To("out");
                cards.ToStream().To("changes");
            });
            await one.Start().OutputAsync("changes", 3);
            await one.StopAsync();
            await WriteAsync(kafka, "cards", ["deleted"], null);
            await WriteAsync(kafka, "cards", ["changed"], "limited");
            await kafka.CompactAsync(Record("cards", "roll", "x"));
            await WriteAsync(kafka, "in", ["kept", "deleted", "changed"], "x");
            if (losesDisk)
                one.Storage = new SimulatedStorage(1);
            Assert.Equal(["kept=allowed", "deleted=refused", "changed=limited"], await one.Start().OutputAsync("out", 3));
            Assert.Equal(["deleted=", "changed=limited", "roll=x"], (await one.OutputAsync("changes", 6))[3..6]);
            await one.UntilProblemAsync("compaction has removed records of cards-0");
        });

    [Fact]
    public Task A_rebuild_that_is_killed_between_two_deletions_passes_each_on_once() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("cards");
            await WriteAsync(kafka, "cards", Keys(60), "allowed");
            Machine one = null!;
            one = new(kafka, "one", app =>
                app.Table<string, string>("cards").ToStream().ReplaceTombstones(static _ => "deleted").SelectAsync(SlowAsync).To("out")
            );
            await one.Start().OutputAsync("out", 60);
            await one.StopAsync();
            await WriteAsync(kafka, "cards", Keys(60)[10..], null);
            await kafka.CompactAsync(Record("cards", "roll", "x"));
            Assert.InRange((await one.Start().OutputAsync("out", 61)).Length, 61, 100);
            await one.KillAsync();
            string[] deletions = (await one.Start().OutputAsync("out", 111))[60..111];
            Assert.Equal(Sorted(Keys(60)[10..].Select(static key => $"{key}=deleted").Append("roll=x")), Sorted(deletions));

            async Task<string> SlowAsync(string card, CancellationToken stop)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), one.Service.Time, stop);
                return card;
            }
        });

    [Fact]
    public Task Records_that_retention_has_deleted_show_in_the_status_for_a_day_also_after_a_restart() =>
        PlayAsync(async kafka =>
        {
            var clock = new ShiftedClock(kafka.Time);
            Machine one = kafka.Counter("one", EachUpdate with { Clock = clock });
            await kafka.SendAsync(Enumerable.Repeat("a", 10));
            await one.Start().OutputAsync("out", 10);
            await one.StopAsync();
            await kafka.SendAsync(Enumerable.Repeat("a", 90));
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("in", 0)] = 95 });
            Assert.Equal("a=15", (await one.Start().OutputAsync("out", 15))[^1]);
            Assert.Contains(one.Entries, static entry => entry.Text.Contains("in-0, offset 10: retention", StringComparison.Ordinal));
            await one.StopAsync();
            await one.Start().UntilProblemAsync("has removed records of in-0 before they were read");
            clock.Shift = TimeSpan.FromDays(1);
            await one.UntilAsync(() => one.Status!.Problems.Count == 0);
        });

    [Theory, InlineData(true), InlineData(false)]
    public Task A_feed_that_is_two_minutes_behind_and_starts_late_loses_nothing_within_its_lag_and_otherwise_only_its_start(
        bool declaresLag
    ) =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync("feed");
            Machine one = await new Machine(kafka, "one", app =>
            {
                if (declaresLag)
                    app.AllowLag("feed", TimeSpan.FromMinutes(2));
                CountAll(app.Stream<string, string>("in").Merge(app.Stream<string, string>("feed")));
            }).RunAsync();
            for (int second = 0; second < 260; second += 4)
            {
                await kafka.ProduceAsync(Record("in", "a", "x"));
                if (second >= 60)
                    await kafka.ProduceAsync(Record("feed", "a", $"{second}") with { Timestamp = kafka.Time.GetUtcNow().AddMinutes(-2) });
                await kafka.WaitAsync(4);
            }

            Assert.Equal("the time of feed-0", Assert.Single(one.Status!.Watermarks).HeldBy);
            int[] late =
            [
                .. (await kafka.ReadAllAsync("late")).Select(static each => int.Parse(each.Value!, CultureInfo.InvariantCulture)),
            ];
            Assert.InRange(late.Append(0).Max(), declaresLag ? 0 : 60, declaresLag ? 0 : 180);
            Assert.Equal(
                !declaresLag,
                one.Status.Problems.Any(each => each.Contains($"{late.Length} times: a record is too late", StringComparison.Ordinal))
            );
        });

    [Fact]
    public Task A_feed_that_lags_within_one_task_loses_only_its_start_also_after_a_restart_and_is_awaited_until_it_is_idle() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync("feed");
            Machine one = await new Machine(kafka, "one", static app =>
            {
                WindowedStream<string, string> windows = app.Stream<string, string>("in")
                    .Merge(app.Stream<string, string>("feed"))
                    .GroupByKey()
                    .Window(Windowing.Tumbling(TimeSpan.FromSeconds(10), TimeSpan.Zero));
                windows.Count("n").WhenClosed().Select(static count => $"{count}").To("out");
                windows.LateRecords().To("late");
            }).RunAsync();
            for (int second = 0; second < 200; second += 4)
            {
                await kafka.ProduceAsync(Record("in", "a", "x"));
                if (second >= 20)
                    await kafka.ProduceAsync(Record("feed", "a", $"{second}") with { Timestamp = kafka.Time.GetUtcNow().AddMinutes(-1) });
                await kafka.WaitAsync(4);
                if (second != 120)
                    continue;
                await one.StopAsync();
                one.Start();
            }

            Assert.Equal("the time of feed-0", Assert.Single(one.Status!.Watermarks).HeldBy);
            IReadOnlyList<TestRecord> late = await kafka.ReadAllAsync("late");
            Assert.InRange(int.Parse(late[^1].Value!, CultureInfo.InvariantCulture), 20, 84);
            await kafka.WaitAsync(65);
            Assert.Contains(one.Status.Problems, static each => each.Contains("waited for the time of feed-0", StringComparison.Ordinal));
        });

    [Fact]
    public Task Members_that_the_type_of_a_source_or_a_global_table_lacks_are_logged() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTableAsync("global");
            await kafka.ProduceAsync("global", "a", """{"Sum":1,"Rate":2}""");
            await kafka.ProduceAsync("in", "a", """{"Sum":1,"Total":2}""");
            Machine one = new(kafka, "one", static app =>
                app.Stream<string, Tally>("in")
                    .Join(app.GlobalTable<string, Tally>("global"), static (key, _) => key, static (own, row) => $"{own.Sum + row.Sum}")
                    .To("out")
            )
            {
                Serdes = GeneratedApplication.Serdes,
            };
            Assert.Equal(["a=2"], await one.Start().OutputAsync("out", 1));
            Assert.Single(one.Entries, static entry => entry.Text.Contains("'Total'", StringComparison.Ordinal));
            Assert.Single(one.Entries, static entry => entry.Text.Contains("'Rate'", StringComparison.Ordinal));
        });

    [Fact]
    public Task An_outage_of_the_brokers_is_no_idle_time_for_a_producer_that_returns_after_the_others() =>
        PlayAsync(partitions: 2, test: async kafka =>
        {
            Machine one = await new Machine(kafka, "one", static app => CountAll(app.Stream<string, string>("in"))).RunAsync();
            Queue<ProducerRecord>[] unsent =
            [
                [],
                [],
            ];
            for (int second = 0; second < 80; second++)
            {
                if (second == 10)
                    kafka.Pause(1);
                if (second == 50)
                    kafka.Resume(1);
                foreach ((int partition, Queue<ProducerRecord> buffer) in unsent.Index())
                {
                    buffer.Enqueue(Record("in", "a", "x") with { Partition = partition, Timestamp = kafka.Time.GetUtcNow() });
                    while ((second < 10 || second >= 50 + (8 * partition)) && buffer.TryDequeue(out ProducerRecord next))
                        await kafka.ProduceAsync(next);
                }

                await kafka.WaitAsync(1);
            }

            await one.OutputAsync("out", 6);
            Assert.Empty(await kafka.ReadAllAsync("late"));
        });

    [Fact]
    public Task Late_records_show_in_the_status_for_five_minutes_and_the_watermark_is_a_metric() =>
        PlayAsync(async kafka =>
        {
            Machine one = await new Machine(kafka, "one", static app => CountAll(app.Stream<string, string>("in")))
            {
                Application = "lateness",
            }.RunAsync();
            DateTimeOffset now = kafka.Time.GetUtcNow();
            await kafka.ProduceAsync(Record("in", "a", "x") with { Timestamp = now });
            await one.UntilAsync(() => one.Status!.Watermarks is [{ Time: not null, HeldBy: null }]);
            Dictionary<string, long> sums = [];
            using (var listener = one.Measure(sums))
                listener.RecordObservableInstruments();
            Assert.Equal(now.ToUnixTimeSeconds(), sums["kafka.streams.watermark"]);
            await kafka.ProduceAsync(Record("in", "a", "x") with { Timestamp = now.AddMinutes(-1) });
            await one.UntilProblemAsync("'aggregate n', 1 times: a record is too late");
            await kafka.WaitAsync(302);
            Assert.Empty(one.Status!.Problems);
        });

    [Fact]
    public Task Records_choose_their_topics_once_and_get_the_partitions_of_their_keys() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync("north", 5);
            Machine one = new(kafka, "one", static app => app.Stream<string, string>("in").To(static region => region));
            await WriteAsync(kafka, "in", Keys(10), "north");
            await WriteAsync(kafka, "in", ["a"], "south");
            Assert.Equal(["a=south"], await one.Start().OutputAsync("south", 1));
            await WriteAsync(kafka, "north", Keys(10), "direct");
            var copies = (await kafka.ReadAllAsync("north")).CountBy(static each => (each.Key, each.Partition));
            Assert.Equal(Enumerable.Repeat(2, 10), copies.Select(static each => each.Value));
        });

    [Fact]
    public Task A_chosen_topic_that_does_not_exist_is_awaited() =>
        SimulatedKafka.RunAsync(
            seed: 1,
            static async kafka =>
            {
                await kafka.CreateTopicAsync("in");
                await kafka.ProduceAsync("in", "a", "south");
                Machine one = new(kafka, "one", static app => app.Stream<string, string>("in").To(static region => region));
                await one.Start().UntilProblemAsync("south");
                await kafka.CreateTopicAsync("south");
                Assert.Equal(["a=south"], await one.OutputAsync("south", 1));
            },
            new SimulatedKafkaOptions
            {
                Nodes = 1,
                LosesConnections = false,
                Configuration = new Dictionary<string, string> { ["auto.create.topics.enable"] = "false" },
            }
        );

    private static void Customers(TopologyBuilder app) => Customers(app, "Table", repartitions: false);

    private static void Customers(TopologyBuilder app, string table, bool repartitions)
    {
        RecordStream<string, string> orders = app.Stream<string, string>("in");
        (repartitions ? orders.Repartition("r") : orders).Join(TableOf(app, "customers", table), static (_, row) => row).To("out");
    }

    private static Table<string, string> TableOf(TopologyBuilder app, string topic, string kind) =>
        kind switch
        {
            "Table" => app.Table<string, string>(topic),
            "Materialize" => app.Table<string, string>(topic).Select(static row => row.ToCharArray()).Select(Text).Materialize("copy"),
            "ToTable" => app.Stream<string, string>(topic).Select(static row => row.ToCharArray()).Select(Text).ToTable("copy"),
            "filtered" => app.Stream<string, string>(topic)
                .Branch(static row => row == "x")
                .Others.Where(static row => row != "")
                .ToTable("copy"),
            _ => app.Stream<string, string>(topic).Repartition("rows").ToTable("copy"),
        };

    private static string Text(char[] letters) => new(letters);

    private static void Payments(TopologyBuilder app) =>
        app.Stream<string, string>("in")
            .LeftJoin(
                app.Stream<string, string>("payments"),
                Windowing.Within(TimeSpan.FromSeconds(10), TimeSpan.Zero),
                static (_, payment) => payment ?? "unpaid",
                "due"
            )
            .To("out");

    private static void CountAll(RecordStream<string, string> input)
    {
        WindowedStream<string, string> windows = input
            .GroupBy(static _ => "all", "all")
            .Window(Windowing.Tumbling(TimeSpan.FromSeconds(10), TimeSpan.Zero));
        windows.Count("n").WhenClosed().To("out");
        windows.LateRecords().To("late");
    }

    private static ProducerRecord Record(string topic, string key, string? value) =>
        new(topic, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));

    private static async Task WriteAsync(SimulatedKafka kafka, string topic, string[] keys, string? value)
    {
        await using var producer = new Producer(kafka.Client);
        foreach (string key in keys)
            await producer.EnqueueAsync(Record(topic, key, value));
        await producer.FlushAsync();
        await kafka.WaitAsync(1);
    }

    /// <summary>Writes an order a second, and before or after each a record with its key in a transaction. Some transactions are aborted first.</summary>
    private static async Task WriteInTransactionsAsync(SimulatedKafka kafka, string topic, int orders, int perTransaction, bool isBefore)
    {
        var options = new ProducerOptions { TransactionalId = "slow", TransactionTimeout = TimeSpan.FromMinutes(5) };
        await using var producer = new Producer(kafka.Client, options);
        foreach (string[] keys in Keys(orders).Chunk(perTransaction))
        {
            await using (Transaction aborted = await producer.BeginTransactionAsync())
                await aborted.ProduceAsync(Record(topic, keys[0], "aborted"));
            await using Transaction open = await producer.BeginTransactionAsync();
            foreach (string key in keys)
            {
                await (isBefore ? WriteRowAsync(open, key) : kafka.ProduceAsync("in", key, "x"));
                await kafka.WaitAsync(1);
                await (isBefore ? kafka.ProduceAsync("in", key, "x") : WriteRowAsync(open, key));
            }

            await open.CommitAsync();
        }

        async Task WriteRowAsync(Transaction open, string key) => await open.ProduceAsync(Record(topic, key, "row"));
    }

    private sealed class ShiftedClock(TimeProvider time) : TimeProvider
    {
        public TimeSpan Shift { get; set; }

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow() + Shift;
    }
}
