using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Simulation;
using Moldau.Testing.Nodes;
using Moldau.Testing.Records;
using Moldau.Testing.Simulated;

namespace Moldau.Testing;

/// <summary>
/// Runs a whole test in a simulation: the nodes of a cluster, their network, disks and clocks, and the code under test, all on one thread.
/// The seed decides everything that may differ between two runs, so that it repeats a failure exactly. Time passes at once when everybody
/// waits.
/// </summary>
/// <remarks>
/// The code under test uses a client of the simulation, <see cref="Time"/> and <see cref="Random"/>, and stays on the thread of the
/// simulation: no <c>Task.Run</c>, no <c>ConfigureAwait(false)</c>, no files or sockets of its own. Nodes are counted from 1.
/// </remarks>
public sealed class SimulatedKafka
{
    // Longer than in real time: time costs nothing here, but each look at a condition does.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly SimulatedWorld world;
    private readonly SimulatedKafkaOptions options;
    private readonly RequestFaults requests;
    private readonly Machines machines;
    private readonly SimulatedNodes nodes;
    private readonly RecordExchange records;
    private readonly Poll poll;
    private readonly SeededRandom faults;

    internal SimulatedKafka(int seed, SimulatedWorld world, SimulatedKafkaOptions options)
    {
        (Seed, this.world, this.options) = (seed, world, options);
        requests = new RequestFaults(Time);
        machines = new Machines(world);
        nodes = new SimulatedNodes(world, machines, options, requests);
        poll = new Poll(Time, PollInterval);
        faults = world.Random.Fork();
        Random = SimulatedService.NewRandom(world.Random);
        Client = SimulatedService.CreateClient(world.Driver, nodes.PlaintextServers, null);
        records = new RecordExchange(Client, options.Serdes, options.Timeout, poll);
    }

    /// <summary>Gets the seed of this run.</summary>
    public int Seed { get; }

    /// <summary>Gets the clock. Give it to the code under test as its <see cref="TimeProvider"/>.</summary>
    public TimeProvider Time => world.Driver.Scheduler.Time;

    /// <summary>Gets random numbers that the seed decides.</summary>
    public Random Random { get; }

    /// <summary>Gets the addresses of all nodes in the simulated network (<c>bootstrap.servers</c>), separated by commas.</summary>
    public string BootstrapServers => string.Join(',', nodes.Servers);

    /// <inheritdoc cref="TestKafka.Security"/>
    public ClientSecurity Security => nodes.Security.ClientSecurity;

    /// <summary>Gets a client of the cluster, for everything that this class has no method for. It needs no login.</summary>
    public KafkaClient Client { get; }

    /// <summary>Gets the object store; null without <see cref="SimulatedKafkaOptions.HasStore"/>.</summary>
    internal SimulatedObjectStore? ObjectStore => nodes.Store;

    /// <summary>Starts a cluster in a simulation, and runs a test on it.</summary>
    /// <param name="seed">The seed. The same one gives the same run.</param>
    /// <param name="test">The test.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <exception cref="SeedFailedException">The test has failed, has not ended, or its code has left the simulation.</exception>
    public static Task RunAsync(int seed, Func<SimulatedKafka, Task> test, SimulatedKafkaOptions? options = null) =>
        SeedRun.PlayAllAsync(seed, 1, test, options ?? new SimulatedKafkaOptions());

    /// <summary>Runs a test with several seeds, one after the other, until one fails. Each run has a cluster of its own.</summary>
    /// <param name="seeds">The seeds, such as <c>..100</c> for those from 0 to 99.</param>
    /// <param name="test">The test. What it changes outside of itself, the next seed finds changed.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <exception cref="SeedFailedException">The test has failed with the seed in the message.</exception>
    public static Task RunAsync(Range seeds, Func<SimulatedKafka, Task> test, SimulatedKafkaOptions? options = null)
    {
        if (seeds.Start.IsFromEnd || seeds.End.IsFromEnd || seeds.End.Value <= seeds.Start.Value)
            throw new ArgumentException($"{seeds}: expected a first seed, and an end after it, such as ..100", nameof(seeds));
        return SeedRun.PlayAllAsync(seeds.Start.Value, seeds.End.Value - seeds.Start.Value, test, options ?? new SimulatedKafkaOptions());
    }

    /// <summary>Creates a client of the cluster that runs in the process of the test.</summary>
    /// <param name="clientOptions">The options; their servers are replaced by those of the simulation.</param>
    public KafkaClient CreateClient(ClientOptions? clientOptions = null) =>
        SimulatedService.CreateClient(world.Driver, nodes.Servers, clientOptions);

    /// <summary>
    /// Starts a process of the code under test, on a machine of its own, so that the test can kill it. An exception that leaves it fails
    /// the test.
    /// </summary>
    /// <param name="name">The name, which is free again when the service has ended.</param>
    /// <param name="main">What the process does. It ends when the task completes.</param>
    /// <exception cref="InvalidOperationException">A service with this name is running.</exception>
    public SimulatedService StartService(string name, Func<SimulatedService, Task> main)
    {
        SimulatedHost host = machines.Of(name);
        if (host.Process is not null)
            throw new InvalidOperationException($"'{name}' is running: kill it before you start it again");
        SimulatedProcess process = host.Start();
        var service = new SimulatedService(process, nodes.Servers, machines);
        Task running = process.Scheduler.Start(name, () => main(service));
        _ = world.Driver.Scheduler.Start("end", async () =>
        {
            await Task.WhenAny(running, process.Ended);
            service.Kill();
        });
        return service;
    }

    /// <summary>Lets time pass. Completes when everything that was due in that time has happened.</summary>
    public Task AdvanceAsync(TimeSpan time) => poll.DelayAsync(time);

    /// <summary>Creates a topic, or leaves it as it is. Without it, the first use of a topic creates it with one partition.</summary>
    /// <param name="name">The name.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="configuration">Kafka's configuration keys of topics, such as <c>retention.ms</c>.</param>
    /// <exception cref="KafkaException">The configuration is invalid.</exception>
    public async Task CreateTopicAsync(string name, int partitions = 1, IReadOnlyDictionary<string, string>? configuration = null)
    {
        try
        {
            await records.CreateTopicAsync(name, partitions, configuration);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAlreadyExists)
        {
            // The answer to the first request may have been lost with its connection.
        }
    }

    /// <inheritdoc cref="TestKafka.ProduceAsync(string, string, string)"/>
    public Task<DeliveryReport> ProduceAsync(string topic, string? key, string? value) => records.ProduceAsync(topic, key, value);

    /// <summary>Writes a record with a value of any type. Completes when it is in the log.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key; null for none.</param>
    /// <param name="value">The value, which <see cref="SimulatedKafkaOptions.Serdes"/> turn into bytes; null for a tombstone.</param>
    public Task<DeliveryReport> ProduceAsync<T>(string topic, string? key, T value) => records.ProduceAsync(topic, key, value);

    /// <inheritdoc cref="TestKafka.ProduceAsync(ProducerRecord)"/>
    public Task<DeliveryReport> ProduceAsync(ProducerRecord record) => records.ProduceAsync(record);

    /// <inheritdoc cref="TestKafka.NextAsync(string)"/>
    public Task<TestRecord> NextAsync(string topic) => records.NextAsync(topic);

    /// <summary>
    /// Returns the value of the next record, as <see cref="NextAsync(string)"/> does. <see cref="SimulatedKafkaOptions.Serdes"/> read it.
    /// </summary>
    /// <exception cref="InvalidDataException">The value is not of this type.</exception>
    /// <exception cref="TimeoutException">There is none in time.</exception>
    public Task<T> NextAsync<T>(string topic) => records.NextAsync<T>(topic);

    /// <inheritdoc cref="TestKafka.ReadAllAsync"/>
    public Task<IReadOnlyList<TestRecord>> ReadAllAsync(string topic) => records.ReadAllAsync(topic);

    /// <inheritdoc cref="TestKafka.LagAsync"/>
    public Task<long?> LagAsync(string group) => records.LagAsync(group);

    /// <inheritdoc cref="TestKafka.WaitUntilReadyAsync"/>
    public Task WaitUntilReadyAsync(string group, int members = 1) => WaitFor(group).UntilReadyAsync(members);

    /// <inheritdoc cref="TestKafka.WaitUntilIdleAsync"/>
    public Task WaitUntilIdleAsync(string group) => WaitFor(group).UntilIdleAsync();

    /// <summary>Ends a node as <c>kill -9</c> does. The others notice that, and replace it.</summary>
    public void Kill(int node) => nodes.Kill(node);

    /// <summary>Returns the disk of a node.</summary>
    internal Simulation.Disk.SimulatedDisk DiskOf(int node) => nodes.HostOf(node).Disk;

    /// <summary>Turns off the machine of a node. What was not flushed to its disk may be lost, or torn.</summary>
    public void CutPower(int node) => nodes.CutPower(node);

    /// <summary>Stops a node in order: it hands over its partitions first.</summary>
    public Task StopNodeAsync(int node) => nodes.StopAsync(node);

    /// <summary>Starts a node that is not running, with the data on its disk.</summary>
    /// <exception cref="Hosting.KafkaServerException">The node refuses to start.</exception>
    public Task StartNodeAsync(int node) => nodes.StartAsync(node);

    /// <summary>Suspends a node, as a long garbage collection does, until <see cref="Resume"/>.</summary>
    public void Pause(int node) => nodes.HostOf(node).Pause();

    /// <summary>Ends the pause of a node.</summary>
    public void Resume(int node) => nodes.HostOf(node).Resume();

    /// <summary>
    /// Cuts a node off from clients and the other nodes, until <see cref="Reconnect"/>. Connections stay open, and are silent.
    /// </summary>
    public void Cut(int node) => machines.Cut(nodes.HostOf(node));

    /// <summary>Connects a node again that was cut off.</summary>
    public void Reconnect(int node) => machines.Reconnect(nodes.HostOf(node));

    /// <summary>
    /// Sets whether the disk of a node has no space left. A node that has to write metadata then ends, and <see cref="StartNodeAsync"/>
    /// starts it again.
    /// </summary>
    public void SetDiskFull(int node, bool isFull = true) => nodes.SetDiskFull(node, isFull);

    /// <summary>Answers the next requests of clients with an error, on all nodes.</summary>
    /// <param name="api">The API, such as <see cref="ApiKey.Produce"/>.</param>
    /// <param name="error">The error.</param>
    /// <param name="times">The number of requests.</param>
    public void FailNext(ApiKey api, ErrorCode error, int times = 1) => requests.Fail(null, api, error, times);

    /// <inheritdoc cref="RequestFaults.HidesDecisions"/>
    internal void HideDecisions() => requests.HidesDecisions = true;

    /// <summary>Delays the answers to clients on all nodes.</summary>
    /// <param name="delay">The delay; zero ends it.</param>
    /// <param name="api">The API; null for all that have no delay of their own.</param>
    public void DelayAnswers(TimeSpan delay, ApiKey? api = null) => requests.Delay(null, api, delay);

    /// <summary>Answers the next requests of one client with an error, on all nodes. Those of the test's own calls pass.</summary>
    /// <param name="clientId">The <c>client.id</c> of the client.</param>
    /// <param name="api">The API, such as <see cref="ApiKey.Produce"/>.</param>
    /// <param name="error">The error.</param>
    /// <param name="times">The number of requests.</param>
    public void FailNextOf(string clientId, ApiKey api, ErrorCode error, int times = 1) =>
        requests.Fail(clientId ?? throw new ArgumentNullException(nameof(clientId)), api, error, times);

    /// <summary>Delays the answers to one client on all nodes.</summary>
    /// <param name="clientId">The <c>client.id</c> of the client.</param>
    /// <param name="delay">The delay, by the clock of the nodes; zero ends it.</param>
    /// <param name="api">The API; null for all that have no delay of their own.</param>
    public void DelayAnswersTo(string clientId, TimeSpan delay, ApiKey? api = null) =>
        requests.Delay(clientId ?? throw new ArgumentNullException(nameof(clientId)), api, delay);

    /// <summary>
    /// Lets things happen to the nodes, one after the other, as the seed decides: a node is killed, stopped, suspended or cut off, or loses
    /// its power, and returns. Completes when all nodes serve clients again.
    /// </summary>
    /// <param name="count">The number of faults, each of which takes up to some minutes.</param>
    /// <exception cref="TimeoutException">The nodes do not serve clients in time.</exception>
    public Task CauseFaultsAsync(int count) => new FaultSequence(this, nodes, faults.Fork(), poll).RunAsync(count, options.Timeout);

    /// <summary>Starts the nodes, and runs a test.</summary>
    internal async Task RunAsync(Func<SimulatedKafka, Task> test)
    {
        await nodes.StartAllAsync();
        if (!await poll.UntilAsync(nodes.AreReady, options.Timeout))
            throw new TimeoutException($"the nodes are not ready after {options.Timeout.TotalSeconds:0.#} s");
        await nodes.Security.AddUsersAsync(Client, options.Timeout, poll);
        if (options.LosesConnections)
            _ = world.Driver.Scheduler.Start("lost connections", LoseConnectionsAsync);
        await test(this);
        await records.DisposeAsync();
        await Client.DisposeAsync();
    }

    private async Task LoseConnectionsAsync()
    {
        while (true)
        {
            await AdvanceAsync(faults.Between(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5)));
            world.Network.CutOne();
        }
    }

    private GroupWait WaitFor(string group) => new(Client, requests.Fetches, () => nodes.Running, group, options.Timeout, poll);
}
