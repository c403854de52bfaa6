using Moldau.Broker;
using Moldau.Configuration;
using Moldau.Hosting;
using Moldau.Hosting.Services;
using Moldau.Metadata.Configuration;

namespace Moldau.Testing.Nodes;

/// <summary>Derives the configuration of the nodes of a test.</summary>
internal static class NodeSettings
{
    private static readonly KeyValuePair<string, string>[] WithoutJournal = [new("moldau.journal.bytes", "0")];
    private static readonly KeyValuePair<string, string>[] WithReadyStore = [new("remote.log.storage.system.enable", "true")];

    /// <summary>Returns the options of a node of a <see cref="TestKafka"/>.</summary>
    /// <exception cref="KafkaServerException">A key of the test is invalid.</exception>
    public static NodeOptions Of(
        int node,
        IReadOnlyList<NodeAddress> addresses,
        TestKafkaOptions options,
        (TestSecurity, int Port) secured
    ) =>
        Of(
            node,
            addresses,
            // In memory a flush costs nothing, and a journal would only take space.
            [
                .. ForMovedClock(),
                .. options.DataDirectory is null ? WithoutJournal : [],
                .. ForStore(options.Store),
                new("log.dirs", Path.GetFullPath($"node{node}", Path.GetFullPath(options.DataDirectory ?? "/kafka"))),
            ],
            secured,
            options.Configuration
        );

    /// <summary>Returns the options of a node of a <see cref="SimulatedKafka"/>, which has a disk of its own.</summary>
    /// <exception cref="KafkaServerException">A key of the test is invalid.</exception>
    public static NodeOptions Of(
        int node,
        IReadOnlyList<NodeAddress> addresses,
        SimulatedKafkaOptions options,
        (TestSecurity, int Port) secured
    ) =>
        Of(
            node,
            addresses,
            // Without records that say that nothing has happened, which are half of what an idle cluster does.
            [new("log.dirs", "/kafka"), new("metadata.max.idle.interval.ms", "0"), .. options.HasStore ? WithReadyStore : []],
            secured,
            options.Configuration
        );

    private static NodeOptions Of(
        int node,
        IReadOnlyList<NodeAddress> addresses,
        IEnumerable<KeyValuePair<string, string>> own,
        (TestSecurity Security, int Port) secured,
        IReadOnlyDictionary<string, string> configuration
    )
    {
        List<KeyValuePair<string, string>> settings = [.. ForTests(), .. own];
        if (addresses is [var only])
            settings.Add(new("listeners", $"PLAINTEXT://{only.Host}:{only.Port}"));
        else
            settings.AddRange(ClusterSettings.Of(node, addresses));
        if (secured.Security.IsOn)
        {
            string listeners = settings.FindLast(static each => each.Key == "listeners").Value;
            settings.AddRange(secured.Security.SettingsOf(listeners, $"{addresses[node - 1].Host}:{secured.Port}"));
        }

        settings.AddRange(configuration);
        try
        {
            return NodeConfiguration.Load(null, settings, null, BuiltInServices.All).Options;
        }
        catch (ConfigException e)
        {
            throw new KafkaServerException(e.Message, e);
        }
    }

    private static KeyValuePair<string, string>[] ForStore(string? store) =>
        store switch
        {
            null => [],
            TestKafkaOptions.MemoryStore => WithReadyStore,
            _ => [new(MoldauKeys.Store.Name, store)],
        };

    private static IEnumerable<KeyValuePair<string, string>> ForTests() =>
        [
            // No test waits for members that do not come.
            new("group.initial.rebalance.delay.ms", "0"),
            // Each partition of an internal topic costs time at the start and memory, and a test has few groups.
            new("offsets.topic.num.partitions", "1"),
            new("transaction.state.log.num.partitions", "1"),
            new("share.coordinator.state.topic.num.partitions", "1"),
        ];

    private static IEnumerable<KeyValuePair<string, string>> ForMovedClock() =>
        [
            // The test clock moves in steps that these sessions survive. The others learn of a killed node without them.
            new("broker.session.timeout.ms", "30000"),
            new("controller.quorum.fetch.timeout.ms", "30000"),
            // The time in which votes arrive, on one machine.
            new("controller.quorum.election.timeout.ms", "100"),
            new("controller.quorum.election.backoff.max.ms", "50"),
        ];
}
