using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Confluent;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>
/// Represents an application of Kafka Streams with <c>exactly_once_v2</c>. It is that of Kafka's own system tests, which repartitions
/// numbers by their remainder and writes the running sum of each key. A record that is lost or processed twice shows in the sums.
/// </summary>
internal sealed class RunningSums : IAsyncDisposable
{
    public const string Group = "running-sums",
        Numbers = "numbers";
    private const string Sums = "sums";
    private const int Partitions = 3,
        Round = 200,
        Instances = 2;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private readonly TemporaryFolder _folder = new();
    private readonly ConfluentClient _client;
    private readonly int _replicas;
    private readonly JavaApplication[] _instances;
    private readonly IProducer<byte[]?, byte[]?> _producer;
    private CommittedRecords? _sums;
    private int _written;

    /// <summary>Initializes an application.</summary>
    /// <param name="peer">The installation with Kafka Streams.</param>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="bootstrap">The addresses of the cluster.</param>
    /// <param name="replicas">The number of replicas of all topics.</param>
    /// <param name="settings">Further settings, such as those of the group protocol.</param>
    public RunningSums(KafkaPeer peer, ConfluentClient client, string bootstrap, int replicas, params IEnumerable<string> settings)
    {
        (_client, _replicas) = (client, replicas);
        string classes = Applications();
        string[] common =
        [
            $"bootstrap.servers={bootstrap}",
            $"application.id={Group}",
            "processing.guarantee=exactly_once_v2",
            $"replication.factor={replicas}",
            $"input.topic={Numbers}",
            $"aggregation.topic={Sums}",
            "add.operations=false",
            .. settings,
        ];
        _instances =
        [
            .. Enumerable
                .Range(1, Instances)
                .Select(instance =>
                {
                    string file = _folder.File($"streams-{instance}.properties");
                    File.WriteAllLines(file, [.. common, $"state.dir={_folder.File($"state-{instance}")}"]);
                    return new JavaApplication(peer, classes, "org.apache.kafka.streams.tests.StreamsNamedRepartitionTest", file);
                }),
        ];
        _producer = client.ExactProducer();
    }

    public async Task CreateTopicsAsync()
    {
        using IAdminClient admin = _client.Admin();
        await admin.CreateTopicsAsync(
            new[] { Numbers, Sums }.Select(topic => new TopicSpecification
            {
                Name = topic,
                NumPartitions = Partitions,
                ReplicationFactor = (short)_replicas,
            })
        );
        _sums = new CommittedRecords(_client, Sums, Partitions);
    }

    /// <summary>Starts all instances.</summary>
    public void Start() => Array.ForEach(_instances, static instance => instance.Start());

    /// <summary>Kills an instance. Its open transaction times out.</summary>
    public Task KillAsync(int instance) => _instances[instance].KillAsync();

    /// <summary>Writes some numbers.</summary>
    public Task WriteAsync() =>
        Task.WhenAll(
            Enumerable
                .Range(0, Round)
                .Select(_ =>
                    _producer.ProduceAsync(
                        new TopicPartition(Numbers, _written % Partitions),
                        new Message<byte[]?, byte[]?> { Value = Encoding.UTF8.GetBytes($"{++_written}") }
                    )
                )
                .ToArray()
        );

    /// <summary>Waits until all numbers are processed.</summary>
    public async Task CatchUpAsync(string state, CancellationToken token) =>
        Assert.True(
            await _sums!.ReachAsync(_written, Patience, token),
            $"{state}: {_sums.Read.Count} of {_written} records are processed\n{string.Join('\n', _instances.Select(static each => each.Log))}"
        );

    /// <summary>Kills all instances, and checks that each number was added once.</summary>
    public async Task StopAsync()
    {
        foreach (JavaApplication instance in _instances)
            await instance.KillAsync();
        Assert.Equal(Expected(), Amounts(Enumerable.Range(0, Partitions).SelectMany(i => _client.ReadAll(Sums, i))));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (JavaApplication instance in _instances)
            await instance.DisposeAsync();
        _sums?.Dispose();
        _producer.Dispose();
        _folder.Dispose();
    }

    private static string Applications()
    {
        string? library = PeerLocator.InShared("kafka-suite/lib");
        string? found = Directory.Exists(library) ? Directory.EnumerateFiles(library, "kafka-streams-?.*-test.jar").FirstOrDefault() : null;
        if (found == null)
            Assert.Skip(PeerLocator.AbsenceOf("kafka-suite/lib, with the applications of Kafka's system tests"));
        return found!;
    }

    // The application's keys are the numbers' remainders by 9.
    private string[] Expected() =>
        [
            .. Enumerable
                .Range(1, _written)
                .OrderBy(static number => number % 9)
                .ThenBy(static number => number)
                .Select(static number => $"{number % 9}: {number}"),
        ];

    /// <summary>Returns what each sum has added to the one before it.</summary>
    private static string[] Amounts(IEnumerable<ConsumeResult<byte[], byte[]>> records)
    {
        var last = new int[9];
        var amounts = new List<(int Key, int Amount)>();
        foreach (ConsumeResult<byte[], byte[]> record in records)
        {
            int key = int.Parse(Encoding.UTF8.GetString(record.Message.Key), CultureInfo.InvariantCulture);
            int sum = BinaryPrimitives.ReadInt32BigEndian(record.Message.Value);
            amounts.Add((key, sum - last[key]));
            last[key] = sum;
        }

        return [.. amounts.Order().Select(static amount => $"{amount.Key}: {amount.Amount}")];
    }
}
