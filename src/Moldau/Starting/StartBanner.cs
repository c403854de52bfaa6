using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Hosting;
using Moldau.Metadata.Configuration;

namespace Moldau.Starting;

/// <summary>Prints where a started node keeps its data and how clients connect.</summary>
internal static class StartBanner
{
    public static void Write(TextWriter target, ClusterNodes nodes, TimeSpan took)
    {
        BrokerNode node = nodes.Running.Single();
        NodeOptions options = node.Context.Options;
        target.WriteLine($"Moldau is ready after {took.TotalMilliseconds:0} ms: node {options.NodeId} of cluster {node.ClusterId}");
        target.WriteLine($"  data     {string.Join(", ", options.LogDirs)}");
        if (node.Context.Store is { } store)
        {
            target.WriteLine($"  store    {store.Address}");
            target.WriteLine($"  backup   {BackupOf(node.Context.Options)}");
        }

        WriteServices(target, nodes);
        if (node.Listeners.FirstOrDefault(ClientAddress.IsForClients) is { } listener)
        {
            // Clients of other listeners need settings that the node does not know.
            bool isOpen = listener.SecurityProtocol == "PLAINTEXT";
            target.WriteLine(
                $"  clients  {ClientAddress.Of(listener)}{(isOpen ? "" : $" with security.protocol={listener.SecurityProtocol}")}"
            );
            if (isOpen)
                WriteExamples(target, ClientAddress.Of(listener));
        }
        else
        {
            target.WriteLine(
                $"  quorum   {ClientAddress.Of(node.Listeners[0])} (this node is only a controller; clients connect to the brokers)"
            );
        }

        target.WriteLine("Stop it with Ctrl+C.");
        target.Flush();
    }

    /// <summary>Writes where the built-in services are reached or write to.</summary>
    public static void WriteServices(TextWriter target, ClusterNodes nodes)
    {
        foreach ((string name, string address) in nodes.ServiceAddresses)
            target.WriteLine($"  {name, -8} {address}");
    }

    /// <summary>Writes how clients of several families connect.</summary>
    public static void WriteExamples(TextWriter target, string address)
    {
        target.WriteLine();
        target.WriteLine($"  moldau   moldau produce lines --bootstrap {address}");
        target.WriteLine($"  kcat     kcat -b {address} -t lines -P");
        target.WriteLine($"  Java     bootstrap.servers={address}");
        target.WriteLine($"  .NET     new ProducerConfig {{ BootstrapServers = \"{address}\" }}");
        target.WriteLine();
    }

    // A store looks like a backup, and the loss of the disks is too late to learn that it is none.
    private static string BackupOf(NodeOptions options) =>
        StoreOptions.IsReadOnly(options.Values) ? $"off: it needs an object store of its own, and --set {BackupConfigKeys.Enable.Name}=true"
        : BackupOptions.From(options.Values) is not { } backup
            ? $"off: 'moldau restore' needs a start with --set {BackupConfigKeys.Enable.Name}=true"
        : $"at most {backup.AgeMs / 1000.0:0.#} s behind{(backup.Secret is null ? $"; SCRAM users and other secrets need {BackupConfigKeys.Secret.Name}" : "")}";
}
