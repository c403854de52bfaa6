using Moldau.Processes;

namespace Moldau.Load.Cloud.Rig;

/// <summary>Represents what all clusters of a run share: three hosts for nodes, one with the clients, and the network.</summary>
internal sealed class Region : IDisposable
{
    private const int NodeHosts = 3;

    private readonly Host[] hosts;

    private Region(Host[] hosts, Network network, JavaClients clients) => (this.hosts, Network, Clients) = (hosts, network, clients);

    public IReadOnlyList<Host> Hosts => hosts[..NodeHosts];

    public Network Network { get; }

    public JavaClients Clients { get; }

    /// <param name="peer">Apache Kafka, for its clients.</param>
    /// <param name="token">Ends the waits for the clients.</param>
    public static async Task<Region> CreateAsync(KafkaPeer peer, CancellationToken token)
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
            throw new ProgramFailedException("the cloud needs Linux and root, for namespaces and for FUSE, loop and TUN devices");
        Host[] hosts = [.. Enumerable.Range(1, NodeHosts + 1).Select(static id => new Host(id))];
        return new Region(hosts, await Network.ConnectAsync(hosts), new JavaClients(peer, hosts[^1], token));
    }

    public void Dispose()
    {
        Clients.Dispose();
        Network.Dispose();
        foreach (Host host in hosts)
            host.Dispose();
    }
}
