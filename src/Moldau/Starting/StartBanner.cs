using Moldau.Broker;
using Moldau.Hosting;

namespace Moldau.Starting;

/// <summary>Prints where a started node keeps its data and how clients connect.</summary>
internal static class StartBanner
{
    public static void Write(TextWriter target, BrokerNode node, NodeOptions options, TimeSpan took, NodePages? pages = null)
    {
        target.WriteLine($"Moldau is ready after {took.TotalMilliseconds:0} ms: node {options.NodeId} of cluster {node.ClusterId}");
        target.WriteLine($"  data     {string.Join(", ", options.LogDirs)}");
        if (node.Context.Store is { } store)
            target.WriteLine($"  store    {store.Address}");
        if (pages?.ConsoleUrl is { } console)
            target.WriteLine($"  console  {console}");
        if (pages?.RegistryUrl is { } registry)
            target.WriteLine($"  schemas  {registry}");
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
}
