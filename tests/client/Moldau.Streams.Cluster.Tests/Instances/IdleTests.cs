using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests that a task which gets no records closes its window only if there are none.</summary>
public sealed class IdleTests
{
    private static readonly ProducerRecord Click = new("in", "a"u8.ToArray(), "x"u8.ToArray())
    {
        Timestamp = DateTimeOffset.FromUnixTimeSeconds(9),
    };

    [Fact]
    public Task An_outage_of_the_brokers_closes_no_window_and_producers_get_the_idle_time_after_it() =>
        PlayAsync(async kafka =>
        {
            Machine one = await StartAsync(kafka, static input => input);
            kafka.Pause(1);
            await one.UntilProblemAsync("idle windows and timers wait");
            kafka.Resume(1);
            await kafka.WaitAsync(2);
            await kafka.ProduceAsync(Click);
            Assert.Equal(["a=2"], await one.OutputAsync("out", 1));
            Assert.Empty(one.Status!.Problems);
        });

    [Fact]
    public Task Records_that_the_consumer_has_not_got_keep_the_window_open() =>
        PlayAsync(async kafka =>
        {
            Machine one = await StartAsync(kafka, static input => input);
            // The result is from 1970, and must be read before the first check of retention, after 30 s.
            kafka.DelayAnswers(TimeSpan.FromSeconds(14), Protocol.ApiKey.Fetch);
            await kafka.WaitAsync(1);
            await kafka.ProduceAsync(Click);
            await kafka.WaitAsync(12);
            kafka.DelayAnswers(TimeSpan.Zero, Protocol.ApiKey.Fetch);
            Assert.Equal(["a=2"], await one.OutputAsync("out", 1));
        });

    [Fact]
    public Task Records_in_an_open_transaction_keep_the_window_open() =>
        PlayAsync(async kafka =>
        {
            Machine one = await StartAsync(kafka, static input => input);
            await using var producer = new Producer(kafka.Client, new ProducerOptions { TransactionalId = "slow" });
            await using Transaction open = await producer.BeginTransactionAsync();
            await open.ProduceAsync(Click);
            await kafka.WaitAsync(15);
            await open.CommitAsync();
            Assert.Equal(["a=2"], await one.OutputAsync("out", 1));
        });

    [Fact]
    public Task Unread_records_before_two_repartition_topics_keep_the_window_open() =>
        PlayAsync(async kafka =>
        {
            Machine one = await StartAsync(kafka, static input => input.Repartition("first").Repartition("second"));
            await using var producer = new Producer(kafka.Client, new ProducerOptions { TransactionalId = "slow" });
            await using Transaction open = await producer.BeginTransactionAsync();
            await open.ProduceAsync(Click);
            await kafka.ProduceAsync(Click);
            await kafka.WaitAsync(15);
            await open.AbortAsync();
            Assert.Equal(["a=2"], await one.OutputAsync("out", 1));
        });

    [Fact]
    public Task A_partition_whose_producer_lags_holds_back_the_watermark_through_a_pause_and_a_restart_but_not_for_ever() =>
        PlayAsync(partitions: 2, test: async kafka =>
        {
            long start = (kafka.Time.GetUtcNow().ToUnixTimeSeconds() / 100 * 100) - 2000;
            Machine one = await new Machine(kafka, "one", app =>
                app.Stream<string, string>("in")
                    .GroupBy(static _ => "all", "all")
                    .Window(Windowing.Tumbling(TimeSpan.FromSeconds(100), TimeSpan.Zero))
                    .Count("windows")
                    .WhenClosed()
                    .Select(static count => $"{count}")
                    .KeyBy((window, _) => $"{window.Start.ToUnixTimeSeconds() - start}")
                    .To("out")
            ).RunAsync();
            await WriteAsync((0, 10), (0, 150), (0, 1000), (1, 20));
            await kafka.WaitAsync(40);
            await one.StopAsync();
            await one.RunAsync();
            await kafka.WaitAsync(40);
            await WriteAsync((1, 30), (1, 160));
            Assert.Equal(["0=3"], await one.OutputAsync("out", 1));
            await kafka.WaitAsync(590);
            Assert.Equal(["0=3", "100=2"], await one.OutputAsync("out", 2));
            Assert.True(one.HasLogged(620) && !one.HasLogged(611));

            async Task WriteAsync(params (int Partition, int Seconds)[] records)
            {
                foreach ((int partition, int seconds) in records)
                {
                    await kafka.ProduceAsync(
                        Click with
                        {
                            Partition = partition,
                            Timestamp = DateTimeOffset.FromUnixTimeSeconds(start + seconds),
                        }
                    );
                    await kafka.WaitAsync(1);
                }
            }
        });

    // A join waited for ever for the end of a quiet input, after its instance had lost its partitions and got them back.
    [Fact]
    public Task A_consumer_learns_the_end_of_a_quiet_partition_that_its_fetch_session_already_has() =>
        PlayAsync(async kafka =>
        {
            var partition = new Protocol.TopicPartition("in", 0);
            await using var consumer = new Consumer(kafka.Client, new ConsumerOptions());
            for (int round = 0; round < 2; round++)
            {
                consumer.Assign([]);
                consumer.Assign([partition]);
                consumer.Seek(partition, 0);
                await consumer.PollAsync(TimeSpan.FromSeconds(5));
                Assert.Equal(0, consumer.EndOffset(partition));
            }
        });

    /// <summary>Starts an instance whose window has one record, and is due after 5 s without another.</summary>
    private static async Task<Machine> StartAsync(
        SimulatedKafka kafka,
        Func<RecordStream<string, string>, RecordStream<string, string>> before
    )
    {
        Machine one = await new Machine(kafka, "one", app =>
            before(app.Stream<string, string>("in"))
                .GroupByKey()
                .Window(Windowing.Tumbling(TimeSpan.FromSeconds(10), TimeSpan.Zero))
                .Count("windows")
                .WhenClosed(idle: TimeSpan.FromSeconds(5))
                .Select(static count => $"{count}")
                .KeyBy(static (window, _) => window.Key)
                .To("out")
        ).RunAsync();
        await kafka.ProduceAsync(Click);
        await kafka.WaitAsync(2);
        return one;
    }
}
