using System.Security.Cryptography.X509Certificates;
using Moldau.Runtime;
using Moldau.Security.Tls;

namespace Moldau.Commands.Security;

/// <summary>Represents the result of a check for one node.</summary>
/// <param name="Id">The id of the node.</param>
/// <param name="Served">The certificate that it serves; null if it was not reached.</param>
/// <param name="Problem">What is wrong, with the remedy; null if nothing is.</param>
internal sealed record CheckedNode(int Id, X509Certificate2? Served, string? Problem);

/// <summary>Checks that the running nodes have the files of their <see cref="ClusterFolder"/>, and that the folder has all nodes.</summary>
/// <param name="folder">The directory of the cluster.</param>
/// <param name="isSkipped">Returns whether to leave out a node.</param>
/// <param name="scheduler">Provides the clock.</param>
internal sealed class ClusterCheck(ClusterFolder folder, Func<int, bool> isSkipped, IScheduler scheduler)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ListenerProbe probe = new(scheduler);

    /// <summary>Gets a CA that the nodes must trust; null if they must accept their own certificates.</summary>
    public CertificateIssuer? Trusted { get; init; }

    /// <summary>Gets whether each node must serve the certificate in its folder, which must be valid, and trust no retired CA.</summary>
    public bool ComparesCertificates { get; init; } = true;

    /// <summary>Checks the nodes, and those with a problem again until a timeout: they read their files every 10 seconds.</summary>
    public async Task<IReadOnlyList<CheckedNode>> RunAsync(TimeSpan timeout)
    {
        long begun = scheduler.Time.GetTimestamp();
        SortedDictionary<int, CheckedNode> results = [];
        // The voters are the nodes 1, 2 and so on.
        int voters = folder.Nodes[0].Settings.GetValueOrDefault("controller.quorum.bootstrap.servers", "").Split(',').Length;
        HashSet<int> members = [.. Enumerable.Range(1, voters)];
        FolderNode[] left = [.. folder.Nodes.Where(node => !isSkipped(node.Id))];
        while (true)
        {
            foreach ((CheckedNode result, IEnumerable<int> brokers) in await Task.WhenAll(left.Select(CheckAsync)))
            {
                results[result.Id] = result;
                members.UnionWith(brokers);
            }

            left = [.. left.Where(node => results[node.Id].Problem is not null)];
            if (left.Length == 0 || scheduler.Time.GetElapsedTime(begun) >= timeout)
                break;
            await scheduler.Delay(Pause);
        }

        foreach (int id in members.Where(id => !isSkipped(id)))
            results.TryAdd(
                id,
                new CheckedNode(id, null, $"it belongs to the cluster, but {folder.PathOf(FolderNode.NameOf(id))} is missing")
            );
        return [.. results.Values];
    }

    private async Task<(CheckedNode Result, IEnumerable<int> Brokers)> CheckAsync(FolderNode node)
    {
        SecuredListener[] listeners = [.. node.Listeners];
        if (node.Key is not { } own || listeners.Length == 0)
            return (new CheckedNode(node.Id, null, node.Key is null ? $"{node.KeyFile} is missing" : "it has no listener with TLS"), []);
        KeyEntry client = Trusted?.IssueLike(own.Certificate) ?? own;
        ProbeResult[] probed = await Task.WhenAll(listeners.Select(listener => probe.RunAsync(listener, client, own.Certificate)));
        string? problem = listeners
            .Zip(probed, (listener, result) => ProblemOf(node, listener, result))
            .FirstOrDefault(static found => found is not null);
        return (new CheckedNode(node.Id, probed[0].Served, problem), probed.SelectMany(static result => result.Brokers));
    }

    private string? ProblemOf(FolderNode node, SecuredListener listener, ProbeResult result)
    {
        string where = $"listener {listener.Name} at {listener.Address}";
        if (result.Served is not { } served)
            return $"{where} cannot be reached: {result.Failure}";
        if (ComparesCertificates && !served.RawDataMemory.Span.SequenceEqual(node.Key!.Certificate.RawDataMemory.Span))
            return $"{where} serves another certificate. Copy {node.KeyFile} to the node; if it has the file, its log says why (event 83)";
        if (ComparesCertificates && CertificateTrust.TimeProblem(served, scheduler.Time.GetUtcNow()) is { } outdated)
            return $"its certificate {outdated}";
        if (ComparesCertificates && listener.IsForNodes && FindRetired(node, result) is { } retired)
            return $"{where} still trusts {retired}. Copy {node.TrustFile} to the node";
        return result.Failure is null
            ? null
            : $"{where} does not accept {(Trusted is null ? "its own certificate" : "the new CA")}. Copy {node.TrustFile} to the node";
    }

    // Whoever has the key of such a CA can still log in as a node.
    private static string? FindRetired(FolderNode node, ProbeResult result) =>
        result
            .Authorities.Where(static name => name.StartsWith($"CN={CertificateIssuer.NamePrefix}", StringComparison.Ordinal))
            .Except(PemFiles.ReadCertificates(node.TrustFile).Select(static each => each.Subject))
            .FirstOrDefault();
}
