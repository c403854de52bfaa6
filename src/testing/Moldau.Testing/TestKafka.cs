using System.Collections.Immutable;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Testing.Nodes;
using Moldau.Testing.Records;

namespace Moldau.Testing;

/// <summary>
/// Runs a Kafka cluster inside a test: one to five real nodes in this process, on free ports of 127.0.0.1. Any client can connect to
/// <see cref="BootstrapServers"/>. Tests can run many side by side, since they share nothing.
/// </summary>
/// <remarks>
/// Nodes are counted from 1. Calls that wait throw a <see cref="TimeoutException"/> after <see cref="TestKafkaOptions.Timeout"/>.
/// </remarks>
public sealed class TestKafka : IAsyncDisposable
{
    private readonly TestKafkaOptions options;
    private readonly RequestFaults faults;
    private readonly TestNodes nodes;
    private readonly RecordExchange records;
    private ImmutableList<IClockFollower> followers = [];

    private TestKafka(TestKafkaOptions options)
    {
        this.options = options;
        faults = new RequestFaults(Clock);
        nodes = new TestNodes(options, Clock, faults);
        ClientOptions = ClientOptions.For(nodes.PlaintextServers) with
        {
            ClientId = "test",
            RecordClock = Clock,
            OperationTimeout = options.Timeout,
            RetryBackoff = Poll.Interval,
            RetryBackoffMax = TimeSpan.FromMilliseconds(50),
            ReconnectBackoff = Poll.Interval,
            ReconnectBackoffMax = TimeSpan.FromMilliseconds(50),
        };
        Client = KafkaClient.Create(ClientOptions);
        records = new RecordExchange(Client, options.Serdes, options.Timeout, Poll.Real);
    }

    /// <summary>
    /// Gets the addresses of all nodes (<c>bootstrap.servers</c>), separated by commas. A node keeps its address when it is started again.
    /// </summary>
    public string BootstrapServers => nodes.BootstrapServers;

    /// <summary>Gets the address of the schema registry (<c>schema.registry.url</c>), which has the REST API of Confluent's.</summary>
    /// <exception cref="InvalidOperationException">Neither <see cref="TestKafkaOptions.SchemaRegistry"/> nor
    /// <c>moldau.registry.listener</c> is set.</exception>
    public string SchemaRegistryUrl =>
        nodes.RegistryUrl
        ?? throw new InvalidOperationException("this cluster has no schema registry: start it with TestKafkaOptions.SchemaRegistry = true");

    /// <summary>Gets the clock of the nodes, which <see cref="AdvanceAsync"/> moves.</summary>
    public TestClock Clock { get; } = new();

    /// <summary>Gets the options with which a client connects to <see cref="BootstrapServers"/>, as the first user if there are any.</summary>
    public ClientSecurity Security => nodes.Security.ClientSecurity;

    /// <summary>
    /// Gets <see cref="BootstrapServers"/> and <see cref="Security"/> as properties, for Confluent.Kafka, <see cref="KafkaProperties"/> and the
    /// configuration of a host. <c>ssl.ca.pem</c> is the certificate to trust.
    /// </summary>
    public IReadOnlyDictionary<string, string> ClientProperties =>
        new Dictionary<string, string>(nodes.Security.ClientProperties) { ["bootstrap.servers"] = BootstrapServers };

    /// <summary>
    /// Gets a client of the cluster, for everything that this class has no method for. It needs no login, and has the client id <c>test</c>. Its
    /// records get their timestamps from <see cref="Clock"/>, and its timeouts use the system's clock.
    /// </summary>
    public KafkaClient Client { get; }

    /// <summary>Gets the options of <see cref="Client"/>.</summary>
    internal ClientOptions ClientOptions { get; }

    /// <summary>Gets how long a call waits at most.</summary>
    internal TimeSpan Timeout => options.Timeout;

    /// <summary>Starts a node in memory.</summary>
    public static Task<TestKafka> StartAsync() => StartAsync(new TestKafkaOptions());

    /// <summary>Starts a cluster in memory.</summary>
    /// <param name="nodes">The number of nodes, from 1 to 5.</param>
    public static Task<TestKafka> StartAsync(int nodes) => StartAsync(new TestKafkaOptions { Nodes = nodes });

    /// <summary>Starts a cluster with options.</summary>
    /// <exception cref="Hosting.KafkaServerException">An option, a configuration key or the data does not allow a start.</exception>
    /// <exception cref="InvalidDataException">A file of <see cref="TestKafkaOptions.Resources"/> is missing or invalid.</exception>
    /// <exception cref="TimeoutException">The nodes are not ready in time.</exception>
    public static async Task<TestKafka> StartAsync(TestKafkaOptions options)
    {
        var kafka = new TestKafka(options);
        try
        {
            await (
                options.Resources.Count == 0 ? kafka.nodes.StartAllAsync() : TestResources.StartAsync(options, kafka.nodes, kafka.Client)
            );
            await kafka.nodes.Security.AddUsersAsync(kafka.Client, options.StartTimeout, Poll.Real);
            return kafka;
        }
        catch
        {
            await kafka.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates a topic. Without it, the first use of a topic creates it with one partition.</summary>
    /// <param name="name">The name.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="configuration">Kafka's configuration keys of topics, such as <c>retention.ms</c>.</param>
    /// <exception cref="KafkaException">The topic exists, or its configuration is invalid.</exception>
    public Task CreateTopicAsync(string name, int partitions = 1, IReadOnlyDictionary<string, string>? configuration = null) =>
        records.CreateTopicAsync(name, partitions, configuration);

    /// <summary>Writes a record. Completes when it is in the log.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key; null for none.</param>
    /// <param name="value">The value; null for a tombstone.</param>
    /// <exception cref="KafkaException">The nodes have refused the record, or not answered in time.</exception>
    public Task<DeliveryReport> ProduceAsync(string topic, string? key, string? value) => records.ProduceAsync(topic, key, value);

    /// <summary>Writes a record with a value of any type. Completes when it is in the log.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key; null for none.</param>
    /// <param name="value">The value, which <see cref="TestKafkaOptions.Serdes"/> turn into bytes; null for a tombstone.</param>
    public Task<DeliveryReport> ProduceAsync<T>(string topic, string? key, T value) => records.ProduceAsync(topic, key, value);

    /// <summary>Writes a record with headers, a partition or a timestamp. Completes when it is in the log.</summary>
    /// <exception cref="KafkaException">The nodes have refused the record, or not answered in time.</exception>
    public Task<DeliveryReport> ProduceAsync(ProducerRecord record) => records.ProduceAsync(record);

    /// <summary>
    /// Returns the next record of a topic that no call for this topic has returned yet, from the first one on. Waits until there is one.
    /// </summary>
    /// <exception cref="TimeoutException">There is none in time.</exception>
    public Task<TestRecord> NextAsync(string topic) => records.NextAsync(topic);

    /// <summary>
    /// Returns the value of the next record, as <see cref="NextAsync(string)"/> does. <see cref="TestKafkaOptions.Serdes"/> read it.
    /// </summary>
    /// <exception cref="InvalidDataException">The value is not of this type.</exception>
    /// <exception cref="TimeoutException">There is none in time.</exception>
    public Task<T> NextAsync<T>(string topic) => records.NextAsync<T>(topic);

    /// <summary>
    /// Returns all records that a topic has now, whatever <see cref="NextAsync(string)"/> has returned. Waits until open transactions end.
    /// </summary>
    /// <exception cref="TimeoutException">The topic does not exist, cannot be read in time, or has a transaction that stays open.</exception>
    public Task<IReadOnlyList<TestRecord>> ReadAllAsync(string topic) => records.ReadAllAsync(topic);

    /// <summary>
    /// Returns how many records a consumer group has not committed yet, or a share group has not finished; null if the group has not begun.
    /// </summary>
    public Task<long?> LagAsync(string group) => records.LagAsync(group);

    /// <summary>
    /// Waits until a consumer group or share group gets every record that is written from now on: it does not rebalance, each partition of its
    /// topics has a member, and each member has its positions.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="members">How many members it has at least. The nodes know nothing of a consumer that has not asked to join yet.</param>
    /// <exception cref="TimeoutException">The group is not ready in time. The message says what is missing.</exception>
    public Task WaitUntilReadyAsync(string group, int members = 1) => WaitFor(group).UntilReadyAsync(members);

    /// <summary>
    /// Waits until a group is ready, as with <see cref="WaitUntilReadyAsync"/>, and has committed every record, including those of transactions
    /// that have just been committed; a share group, until it has finished every record. A group whose members have left need not be ready.
    /// </summary>
    /// <exception cref="TimeoutException">The group has not come to the end in time. The message says what is missing.</exception>
    public Task WaitUntilIdleAsync(string group) => WaitFor(group).UntilIdleAsync();

    /// <summary>
    /// Moves <see cref="Clock"/> forward. Up to an hour passes in steps that the sessions of the nodes survive; a longer time begins with a
    /// leap. Completes when timers that were due have fired, and the nodes serve clients again.
    /// </summary>
    /// <exception cref="TimeoutException">The nodes do not serve clients in time.</exception>
    public async Task AdvanceAsync(TimeSpan time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.Zero);
        await ClockSteps.RunAsync(Clock, nodes, time);
        await nodes.ReplaceOverdueAsync();
        if (!await Poll.Real.UntilAsync(nodes.AreReady, options.Timeout))
            throw new TimeoutException($"a partition has no leader {options.Timeout.TotalSeconds:0.#} s after the clock was moved");
        foreach (IClockFollower follower in followers)
            await follower.CatchUpAsync(options.Timeout);
    }

    /// <summary>Has <see cref="AdvanceAsync"/> wait for some work from now on.</summary>
    internal void Add(IClockFollower follower) => ImmutableInterlocked.Update(ref followers, all => all.Add(follower));

    /// <summary>
    /// Ends a node at once, as the end of its process would. The others take over, without the wait for its session to expire.
    /// </summary>
    public void Kill(int node) => nodes.Kill(node);

    /// <summary>Stops a node in order: it hands over its partitions first.</summary>
    public Task StopNodeAsync(int node) => nodes.StopAsync(node);

    /// <summary>Starts a node that was killed or stopped, with its data and its address.</summary>
    public Task StartNodeAsync(int node) => nodes.StartAsync(node);

    /// <summary>Lets a node hang: it neither answers nor closes connections, until <see cref="Resume"/>.</summary>
    /// <remarks>The others replace it when its session has expired, after one or two minutes of <see cref="Clock"/>.</remarks>
    public void Pause(int node) => nodes.Pause(node);

    /// <summary>Ends the pause of a node.</summary>
    public void Resume(int node) => nodes.Resume(node);

    /// <summary>
    /// Cuts a running node off from clients and the other nodes, until <see cref="Reconnect"/>. Completes when the others have replaced it,
    /// or at once if they are no majority.
    /// </summary>
    /// <exception cref="TimeoutException">The others have not replaced the node in time.</exception>
    public Task CutAsync(int node) => nodes.CutAsync(node);

    /// <summary>Connects a node again that was cut off.</summary>
    public void Reconnect(int node) => nodes.Reconnect(node);

    /// <summary>Sets whether the disk of a node has no space left.</summary>
    public void SetDiskFull(int node, bool isFull = true) => nodes.SetDiskFull(node, isFull);

    /// <summary>Answers the next requests of any client with an error, on all nodes, also those of the test's own calls.</summary>
    /// <param name="api">The API, such as <see cref="ApiKey.Produce"/>.</param>
    /// <param name="error">The error.</param>
    /// <param name="times">The number of requests.</param>
    public void FailNext(ApiKey api, ErrorCode error, int times = 1) => faults.Fail(null, api, error, times);

    /// <summary>Delays the answers to clients on all nodes.</summary>
    /// <param name="delay">The delay, by <see cref="Clock"/>; zero ends it.</param>
    /// <param name="api">The API; null for all that have no delay of their own.</param>
    public void DelayAnswers(TimeSpan delay, ApiKey? api = null) => faults.Delay(null, api, delay);

    /// <summary>Answers the next requests of one client with an error, on all nodes. Those of the test's own calls pass.</summary>
    /// <param name="clientId">The <c>client.id</c> of the client.</param>
    /// <param name="api">The API, such as <see cref="ApiKey.Produce"/>.</param>
    /// <param name="error">The error.</param>
    /// <param name="times">The number of requests.</param>
    public void FailNextOf(string clientId, ApiKey api, ErrorCode error, int times = 1) =>
        faults.Fail(clientId ?? throw new ArgumentNullException(nameof(clientId)), api, error, times);

    /// <summary>Delays the answers to one client on all nodes.</summary>
    /// <param name="clientId">The <c>client.id</c> of the client.</param>
    /// <param name="delay">The delay, by the clock of the nodes; zero ends it.</param>
    /// <param name="api">The API; null for all that have no delay of their own.</param>
    public void DelayAnswersTo(string clientId, TimeSpan delay, ApiKey? api = null) =>
        faults.Delay(clientId ?? throw new ArgumentNullException(nameof(clientId)), api, delay);

    /// <summary>Ends the cluster. Data in memory is gone, and the ports are free.</summary>
    public async ValueTask DisposeAsync()
    {
        faults.Clear();
        try
        {
            foreach (IClockFollower follower in Interlocked.Exchange(ref followers, []))
                await follower.DisposeAsync();
            await records.DisposeAsync();
        }
        finally
        {
            await nodes.DisposeAsync();
            await Client.DisposeAsync();
        }
    }

    private GroupWait WaitFor(string group) => new(Client, faults.Fetches, () => nodes.Running, group, options.Timeout, Poll.Real);
}
