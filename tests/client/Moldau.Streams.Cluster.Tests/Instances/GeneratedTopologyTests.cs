using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Cluster.Tests.Disk;
using Moldau.Streams.Tests;
using Moldau.Streams.Tests.Generated;
using Moldau.Testing;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>
/// Runs generated topologies in instances on a simulated node, live or on a backlog, and compares them with LINQ. A seed chooses the speed of
/// calls, commit intervals, caches, threads, crashes, deploys and outages, which input is written in open or aborted transactions, and what
/// compaction and retention remove during a stop.
/// </summary>
public sealed class GeneratedTopologyTests
{
    /// <summary>MOLDAU_FIRST_SEED and MOLDAU_SEEDS or MOLDAU_MINUTES choose the cases. Even seeds are live.</summary>
    [Fact]
    public Task Instances_give_the_same_results_live_on_a_backlog_and_after_deploys() =>
        SeedSeries.RunAsync(
            SeedSeries.Setting("MOLDAU_FIRST_SEED", 0),
            Math.Max(2, SeedSeries.Setting("MOLDAU_SEEDS", 20) / 20),
            static seed =>
                SimulatedKafka.RunAsync(
                    seed,
                    kafka => new Run(kafka).PlayAsync(isLive: seed % 2 == 0),
                    new SimulatedKafkaOptions { Nodes = 1, LosesConnections = false }
                )
        );

    private sealed class Run
    {
        private readonly SimulatedKafka kafka;
        private readonly Random random;
        private readonly GeneratedInput input;
        private readonly Machine[] machines;
        private readonly int callMsMax;
        private GeneratedApplication model = null!;
        private GeneratedChanges changes = new();
        private int deploys;

        public Run(SimulatedKafka kafka)
        {
            (this.kafka, random) = (kafka, kafka.Random);
            input = new GeneratedInput(
                random,
                kafka.Seed,
                kafka.Time.GetUtcNow().AddHours(-3).ToUnixTimeMilliseconds(),
                GeneratedApplication.OperatorsMax + 1
            );
            callMsMax = random.GetItems([1, 20, 200], 1)[0];
            machines = [.. "ab"[..random.Next(1, 3)].Select(name => NewMachine($"{name}"))];
        }

        public async Task PlayAsync(bool isLive)
        {
            int partitions = random.Next(1, 4);
            await kafka.CreateTableAsync("rows", partitions);
            foreach (string topic in GeneratedInput.Topics[..2].Concat(["out", "tables", "failed"]))
                await kafka.CreateTopicAsync(topic, partitions);
            bool hasLostRecords = input.Past.Count > 0 && await LosePastAsync(partitions);
            if (HidesDeletion())
                await PassGapAsync();
            if (isLive)
                await StartAsync();
            await WriteAsync(isLive);
            if (!isLive)
                await StartAsync();
            for (int i = 0; i < 20; i++)
                await (i == 10 && deploys == 0 ? RestartAsync(isDeploy: true) : TroubleAsync(oneIn: 10));
            string differences = await AwaitResultsAsync();

            Assert.True(differences.Length == 0, $"{differences}\n{string.Join<Machine>('\n', machines)}");
            await machines[0].UntilAsync(() => Shows("retention or a truncation") == hasLostRecords);
            Assert.False(Shows("too late") || (input.Past.Count == 0 && Shows("compaction")), string.Join<Machine>('\n', machines));
        }

        private async Task<string> AwaitResultsAsync()
        {
            await machines[0].UntilAsync(() => machines.Any(static machine => machine.Count(TaskRole.Running) > 0));
            string differences = "";
            for (int look = 0, same = 0; look < 100 && same < 2; look++)
            {
                await kafka.WaitAsync(3);
                Dictionary<string, IEnumerable<ConsumedRecord>> topics = [];
                foreach (string topic in GeneratedResults.TopicsOf(model))
                    topics[topic] = await ReadAsync(topic);
                differences = GeneratedResults.Differences(model, topic => topics[topic]);
                same = differences.Length == 0 ? same + 1 : 0;
            }

            return differences;
        }

        // If a key returns within the gap, no reader can tell whether its earlier row was deleted or replaced. That is reported, and has no model.
        private bool HidesDeletion()
        {
            Event[] read = [.. input.Past.Take((input.Past.Count / 2) + 1)];
            return input.Events.Exists(next =>
                next.Topic == "rows"
                && read.LastOrDefault(each => each.Key == next.Key) is { Value: not null }
                && input.Past.Last(each => each.Key == next.Key).Value is null
            );
        }

        private async Task PassGapAsync()
        {
            await StartAsync();
            await kafka.WaitAsync(10);
            await Task.WhenAll(machines.Select(static machine => machine.StopAsync()));
        }

        private bool Shows(string text) =>
            machines
                .SelectMany(static machine => machine.Status?.Problems ?? [])
                .Any(each => each.Contains(text, StringComparison.Ordinal));

        /// <summary>Stops the application halfway through the past of the table, and compacts that. Returns whether a stream loses a record too.</summary>
        private async Task<bool> LosePastAsync(int partitions)
        {
            await StartAsync();
            foreach ((int index, Event change) in input.Past.Index())
            {
                await kafka.ProduceAsync(input.RecordOf(change));
                if (index != input.Past.Count / 2)
                    continue;
                await kafka.WaitAsync(10);
                await Task.WhenAll(machines.Select(static machine => machine.StopAsync()));
            }

            ProducerRecord roll = input.RecordOf(new Event("rows", "z", 1, input.Past[^1].TimeMs + GeneratedInput.Tick));
            await kafka.CompactAsync([.. Enumerable.Range(0, partitions).Select(partition => roll with { Partition = partition })]);
            if (random.Next(2) == 0)
                return false;
            DeliveryReport lost = await kafka.ProduceAsync(input.RecordOf(input.Past[^1] with { Topic = "a", Value = 1 }));
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(
                new Dictionary<TopicPartition, long> { [lost.Partition] = lost.Offset + 1 }
            );
            return true;
        }

        /// <summary>Writes the input in its order. A transaction stays open for several records; an aborted one has copies of them.</summary>
        private async Task WriteAsync(bool isLive)
        {
            string[] transactional = [.. GeneratedInput.Topics.Where(_ => random.Next(2) == 0)];
            await using Producer committing = NewProducer("committing"),
                aborting = NewProducer("aborting");
            (Transaction? open, Transaction? doomed) = (null, null);
            foreach (ProducerRecord record in input.Events.Select(input.RecordOf))
            {
                if (random.Next(20) == 0)
                    await (doomed ??= await aborting.BeginTransactionAsync()).ProduceAsync(record);
                if (transactional.Contains(record.Topic))
                    await (open ??= await committing.BeginTransactionAsync()).ProduceAsync(record);
                else
                    await kafka.ProduceAsync(record);
                if (isLive)
                    await TroubleAsync(oneIn: 60);
                if (random.Next(15) == 0)
                    await EndAsync();
            }

            await EndAsync();

            async Task EndAsync()
            {
                await (open?.CommitAsync() ?? Task.CompletedTask);
                await (doomed?.AbortAsync() ?? Task.CompletedTask);
                (open, doomed) = (null, null);
            }
        }

        private Producer NewProducer(string id) =>
            new(kafka.Client, new ProducerOptions { TransactionalId = id, TransactionTimeout = TimeSpan.FromMinutes(15) });

        private Machine NewMachine(string name)
        {
            Machine machine = null!;
            return machine = new Machine(kafka, name, app => Describe(app, machine)) { Serdes = GeneratedApplication.Serdes };
        }

        private void Describe(TopologyBuilder app, Machine machine)
        {
            model = new GeneratedApplication(app, kafka.Seed, input, (_, stop) =>
                random.Next(200) == 0
                    ? throw new HttpRequestException("down")
                    : Task.Delay(TimeSpan.FromMilliseconds(random.Next(callMsMax)), machine.Service.Time, stop)
            );
            model.AddChangesOf(deploys);
            model.Add(changes);
        }

        private void Start(Machine machine)
        {
            machine.Options = new StreamsOptions
            {
                Threads = random.Next(1, 3),
                CombineUpdates = random.Next(3) > 0,
                CommitInterval = TimeSpan.FromMilliseconds(random.GetItems([20, 100, 1500], 1)[0]),
                MemoryBytes = random.GetItems([64 << 10, 8 << 20], 1)[0],
            };
            machine.Start();
        }

        private Task StartAsync()
        {
            Array.ForEach(machines, Start);
            return machines[0].UntilAsync(() => machines.Any(static machine => machine.Count(TaskRole.Running) > 0));
        }

        private async Task TroubleAsync(int oneIn)
        {
            await kafka.WaitAsync(random.NextDouble() * (random.Next(10) == 0 ? 1 : 0.05));
            if (random.Next(oneIn) > 0)
                return;
            if (random.Next(4) == 0)
            {
                kafka.Pause(1);
                await kafka.WaitAsync(random.Next(5, 45));
                kafka.Resume(1);
                return;
            }

            await RestartAsync(isDeploy: random.Next(3) == 0);
        }

        private async Task RestartAsync(bool isDeploy)
        {
            Machine[] ended = isDeploy ? machines : random.GetItems(machines, 1);
            foreach (Machine machine in ended)
            {
                await (random.Next(2) == 0 ? machine.StopAsync() : machine.KillAsync());
                if (random.Next(6) == 0)
                    machine.Storage = new SimulatedStorage(random.Next());
            }

            deploys += isDeploy ? 1 : 0;

            // Only once, because a further store is refused while the input is being read again.
            for (int left = isDeploy && changes.Added.IsEmpty ? 5 : 0; left > 0; left--)
                changes = changes.Next(random, isCareless: false);
            Array.ForEach(ended, Start);
            await kafka.WaitAsync(random.NextDouble() * 5);
        }

        private async Task<IEnumerable<ConsumedRecord>> ReadAsync(string topic) =>
            (await kafka.ReadAllAsync(topic)).Select(static each => new ConsumedRecord(
                each.Partition,
                each.Offset,
                each.KeyBytes,
                each.ValueBytes,
                default,
                each.Timestamp
            ));
    }
}
