using System.Security.Cryptography;
using System.Text;
using Moldau.Client.Producing;
using Moldau.Commands.Connecting;
using Moldau.Protocol.Transport;

namespace Moldau.Web.Visitors;

/// <summary>Represents somebody who uses the web console. The cluster decides what his client may see and change.</summary>
internal sealed class Visitor : IAsyncDisposable
{
    private const int SecretBytes = 32;

    private readonly Lazy<Producer> producer;

    /// <summary>Initializes a visitor.</summary>
    /// <param name="user">The name with which he has logged in; null where there are no logins.</param>
    /// <param name="cluster">His access to the cluster.</param>
    /// <param name="scheduler">Runs what is measured for him.</param>
    public Visitor(string? user, IClusterAccess cluster, IScheduler scheduler)
    {
        (User, Cluster) = (user, cluster);
        Trends = new ClusterTrends(scheduler);
        GroupAges = new GroupAges(cluster, scheduler);
        FormToken = NewSecret(scheduler);
        producer = new Lazy<Producer>(() => new Producer(cluster.Client));
    }

    /// <summary>Gets the name with which he has logged in; null where there are no logins.</summary>
    public string? User { get; }

    /// <summary>Gets his access to the cluster.</summary>
    public IClusterAccess Cluster { get; }

    /// <summary>Gets the producer of his records. It begins with the first one.</summary>
    public Producer Producer => producer.Value;

    /// <summary>Gets what was measured since he came.</summary>
    public ClusterTrends Trends { get; }

    /// <summary>Gets how far the groups that he may see are behind.</summary>
    public GroupAges GroupAges { get; }

    /// <summary>Gets the secret in his forms. Pages of other servers cannot read it, and so not send what changes something.</summary>
    public string FormToken { get; }

    /// <summary>Returns whether a form has his secret.</summary>
    public bool HasSent(string token) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes(FormToken));

    /// <summary>Closes the producer.</summary>
    public ValueTask DisposeAsync() => producer.IsValueCreated ? producer.Value.DisposeAsync() : default;

    /// <summary>Returns a text that nobody can guess.</summary>
    public static string NewSecret(IScheduler scheduler)
    {
        byte[] secret = new byte[SecretBytes];
        scheduler.FillRandom(secret);
        return Convert.ToHexStringLower(secret);
    }
}
