using Moldau.Broker;
using Moldau.Hosting;

namespace Moldau.Starting;

/// <summary>Prints where the nodes of <c>moldau dev</c> are and what to try.</summary>
internal static class DevBanner
{
    /// <summary>Writes the banner.</summary>
    /// <param name="target">Where to write.</param>
    /// <param name="settings">The options.</param>
    /// <param name="nodes">The started nodes.</param>
    /// <param name="connect">The address of the Connect worker; null if there is none.</param>
    /// <param name="takesInput">Whether nodes can be stopped and started by their number.</param>
    public static void Write(TextWriter target, DevSettings settings, ClusterNodes nodes, string? connect, bool takesInput)
    {
        BrokerNode[] running = [.. nodes.Running];
        string[] addresses = [.. running.Select(ClientAddress.Of)];
        target.WriteLine(
            $"Moldau is ready after {NodeRun.SinceProcessStart().TotalMilliseconds:0} ms: {running.Length} node{(running.Length == 1 ? "" : "s")} of cluster {running[0].ClusterId}"
        );
        target.WriteLine($"  data     {settings.Folder}");
        for (int i = 0; i < addresses.Length; i++)
            target.WriteLine($"  node {i + 1}   {addresses[i]}");
        StartBanner.WriteServices(target, nodes);
        if (connect is not null)
            target.WriteLine($"  connect  {connect}");
        StartBanner.WriteExamples(target, string.Join(',', addresses));
        if (running.Length > 1)
            target.WriteLine($"Health: moldau cluster status --bootstrap {string.Join(',', addresses)}");
        if (!nodes.ServiceAddresses.Any())
            target.WriteLine("For the web console and the schema registry, add --console 8080 --registry 8081.");
        if (takesInput)
            target.WriteLine("Type the number of a node and Enter to stop it, and again to start it.");
        target.WriteLine("Stop with Ctrl+C.");
        target.Flush();
    }
}
