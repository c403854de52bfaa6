using System.Net;
using System.Net.Sockets;
using Moldau.Broker.Quorum;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker;

/// <summary>Chooses the address that a node names to others when it listens on all addresses and advertises none.</summary>
internal static class OwnAddress
{
    private static readonly Lazy<string> CanonicalName = new(FindMachineName);

    /// <summary>Gets the name of this machine, for which an empty host in <c>advertised.listeners</c> stands, as in Kafka.</summary>
    public static string MachineName => CanonicalName.Value;

    /// <summary>Returns whether a host in <c>listeners</c> stands for all addresses of the machine.</summary>
    public static bool IsAnyHost(string host) => host is "" or "0.0.0.0" or "::";

    /// <summary>
    /// Returns localhost, or the name of this machine if the configuration names another controller that is not local. Kafka always takes
    /// the name of the machine, which clients of a single node in a container or on a laptop often cannot resolve.
    /// </summary>
    public static string HostOf(ConfigValues values)
    {
        int own = values.Get(NodeKeys.NodeId);
        IEnumerable<ControllerAddress> others = Read(values, QuorumKeys.ControllerQuorumVoters, hasId: true)
            .Where(voter => voter.Id != own)
            .Concat(Read(values, QuorumKeys.ControllerQuorumBootstrapServers, hasId: false));
        return others.All(static controller => IsLocal(controller.Host)) ? "localhost" : MachineName;
    }

    /// <summary>Returns the address of this node in <c>controller.quorum.voters</c>; null if it is not there.</summary>
    public static ControllerAddress? AsVoter(ConfigValues values) =>
        Read(values, QuorumKeys.ControllerQuorumVoters, hasId: true).FirstOrDefault(voter => voter.Id == values.Get(NodeKeys.NodeId));

    // Skips malformed entries: the listeners are also read to check them, and QuorumChecks reports these entries.
    private static IEnumerable<ControllerAddress> Read(ConfigValues values, ConfigKey<IReadOnlyList<string>?> key, bool hasId) =>
        (values.Get(key) ?? []).Select(entry => ControllerAddress.TryParse(entry, hasId)).OfType<ControllerAddress>();

    private static bool IsLocal(string host) =>
        IsAnyHost(host)
        || host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address));

    private static string FindMachineName()
    {
        string name = Dns.GetHostName();
        try
        {
            return Dns.GetHostEntry(name).HostName;
        }
        catch (SocketException)
        {
            // The name is not in the DNS that this machine uses; others may know it.
            return name;
        }
    }
}
