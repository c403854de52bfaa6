using System.CommandLine;
using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Clusters;

/// <summary><c>moldau cluster voters</c>.</summary>
internal static class ClusterVotersCommand
{
    /// <summary>The pause between two looks at the fetches of a new voter. An observer fetches at least every 500 ms.</summary>
    private static readonly TimeSpan FetchPause = TimeSpan.FromMilliseconds(250);

    private static readonly Argument<int> Node = new("ID") { Description = "The node id of the controller." };
    private static readonly Option<string?> Directory = new("--directory")
    {
        Description = "The id of the controller's metadata directory. Needed only if the quorum knows several of the node.",
        HelpName = "UUID",
    };
    private static readonly Option<string> Address = new("--address")
    {
        Description = "The controller listener of the node.",
        HelpName = "[NAME://]HOST:PORT",
        Required = true,
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("voters", "List, add and remove the voters of the KRaft quorum.") { CreateAdd(), CreateRemove() },
                ListAsync
            )
            .WithExamples(
                "moldau cluster voters",
                "moldau cluster voters add 4 --address controller4.example:9093",
                "moldau cluster voters remove 1"
            );

    private static Command CreateAdd() =>
        Session
            .SetAction(new Command("add", "Make a running controller a voter.") { Node, Address, Directory }, AddAsync)
            .WithExamples("moldau cluster voters add 4 --address controller4.example:9093");

    private static Command CreateRemove() =>
        Session
            .SetAction(
                new Command("remove", "Remove a voter, before or after its controller was stopped.") { Node, Directory, DryRun.Option },
                RemoveAsync
            )
            .WithExamples("moldau cluster voters remove 1");

    private static async Task<int> ListAsync(Session session)
    {
        QuorumDescription quorum = await session.Admin.Quorum.DescribeAsync(session.Cancellation);
        var listing = new Listing(
            new("Voter", "node", true),
            new("Leader", "isLeader"),
            new("Directory", "directoryId"),
            new("Listens", "endpoints")
        );
        foreach (QuorumReplica voter in quorum.Voters)
            listing.Add(voter.Id, voter.Id == quorum.LeaderId, voter.DirectoryId.ToString(), string.Join(',', voter.Endpoints));
        listing.Write(session.Json);
        return ExitCode.Success;
    }

    private static async Task<int> AddAsync(Session session)
    {
        int node = session.Parsed.GetValue(Node);
        VoterEndpoint endpoint = ParseAddress(session.Parsed.GetValue(Address)!);
        await ThrowIfStaticAsync(session);
        QuorumDescription quorum = await session.Admin.Quorum.DescribeAsync(session.Cancellation);
        if (quorum.Voters.Any(voter => voter.Id == node))
            throw new KafkaException(ErrorCode.DuplicateVoter, $"node {node} is already a voter");
        await ThrowIfTakenAsync(session, quorum, endpoint);
        Uuid directory = DirectoryOf(session, node, [])
            ?? await FindRunningAsync(session, node, quorum)
            ?? throw new KafkaException(
                ErrorCode.VoterNotFound,
                $"node {node} does not replicate the metadata log: start the controller first, with controller.quorum.bootstrap.servers set to the voters"
            );
        await session.Admin.Quorum.AddVoterAsync(node, directory, [endpoint], session.Cancellation);
        return Report(session, "added", node);
    }

    // After a disk was replaced, the quorum remembers the old directory for some minutes. Only the one in use fetches from now on. A new
    // node may need some seconds until its first fetch.
    private static async Task<Uuid?> FindRunningAsync(Session session, int node, QuorumDescription quorum)
    {
        long begun = session.Time.GetTimestamp();
        // By the clock of the leader, which reports the current time for itself.
        long nowMs = quorum.Voters.Concat(quorum.Observers).Max(static replica => replica.LastFetchTimestampMs);
        while (true)
        {
            QuorumReplica? running = quorum.Observers.FirstOrDefault(observer =>
                observer.Id == node && observer.LastFetchTimestampMs > nowMs
            );
            if (running is not null)
                return running.DirectoryId;
            if (session.Time.GetElapsedTime(begun) >= session.Timeout)
                return null;
            await Task.Delay(FetchPause, session.Time, session.Cancellation);
            quorum = await session.Admin.Quorum.DescribeAsync(session.Cancellation);
        }
    }

    private static async Task<int> RemoveAsync(Session session)
    {
        int node = session.Parsed.GetValue(Node);
        await ThrowIfStaticAsync(session);
        QuorumDescription quorum = await session.Admin.Quorum.DescribeAsync(session.Cancellation);
        Uuid directory = DirectoryOf(session, node, quorum.Voters)
            ?? throw new KafkaException(
                ErrorCode.VoterNotFound,
                $"node {node} is not a voter; the voters are {string.Join(", ", quorum.Voters.Select(static voter => voter.Id))}"
            );
        if (quorum.Voters.Count == 1)
            throw new KafkaException(ErrorCode.InvalidRequest, $"node {node} is the only voter: add another one first");
        ThrowIfWithoutMajority(await VoterWatch.ConfirmAsync(session, quorum, node), node);
        if (!DryRun.IsRequested(session))
            await session.Admin.Quorum.RemoveVoterAsync(node, directory, session.Cancellation);
        return Report(session, DryRun.Verb(session, "removed", "remove"), node);
    }

    // Moldau's controller asks the node itself. Those of Apache Kafka and of earlier releases accept whatever answers at the address.
    private static async Task ThrowIfTakenAsync(Session session, QuorumDescription quorum, VoterEndpoint endpoint)
    {
        bool Is(string host, int port) => port == endpoint.Port && host.Equals(endpoint.Host, StringComparison.OrdinalIgnoreCase);

        ClusterDescription cluster = await session.Admin.Cluster.DescribeAsync(session.Cancellation);
        string? owner =
            cluster.Brokers.FirstOrDefault(each => Is(each.Host, each.Port)) is { } broker
                ? $"broker {broker.Id}, not a controller listener. A voter needs controller in its process.roles"
            : quorum.Voters.FirstOrDefault(each => each.Endpoints.Any(one => Is(one.Host, one.Port))) is { } voter ? $"voter {voter.Id}"
            : null;
        if (owner is not null)
            throw new KafkaException(ErrorCode.InvalidRequest, $"{endpoint.Host}:{endpoint.Port} is the address of {owner}");
    }

    /// <summary>
    /// Throws if the quorum would lose its leader without a voter. For the controllers of Apache Kafka and of earlier releases, which
    /// do not check that.
    /// </summary>
    /// <exception cref="KafkaException">Too many of the other voters do not follow the leader.</exception>
    internal static void ThrowIfWithoutMajority(QuorumDescription quorum, int node)
    {
        QuorumReplica[] others = [.. quorum.Voters.Where(voter => voter.Id != node)];
        int[] silent = [.. others.Where(voter => !HealthProblems.IsActive(quorum, voter)).Select(static voter => voter.Id)];
        if ((others.Length - silent.Length) * 2 > others.Length)
            return;
        throw new KafkaException(
            ErrorCode.InvalidRequest,
            $"without node {node} the quorum would have no majority, because voters do not follow the leader: {string.Join(", ", silent)}. "
                + $"Start them first or, if they are lost, remove them: moldau cluster voters remove {silent[0]}"
        );
    }

    private static int Report(Session session, string verb, int node) => ResultReport.Succeeded(session.Json, verb, $"voter {node}");

    // At kraft.version 0 the voters are those in the configuration file of each node.
    private static async Task ThrowIfStaticAsync(Session session)
    {
        ApiVersionSet versions = await session.Admin.Cluster.VersionsAsync(cancellation: session.Cancellation);
        if (versions.Finalized.Any(static feature => feature is { Name: "kraft.version", Highest: > 0 }))
            return;
        throw new KafkaException(
            ErrorCode.InvalidRequest,
            "the voters of this cluster are fixed by controller.quorum.voters in the configuration of its nodes. To change them while it runs, first run: moldau cluster set-feature kraft.version=1"
        );
    }

    private static Uuid? DirectoryOf(Session session, int node, IReadOnlyList<QuorumReplica> replicas)
    {
        if (session.Parsed.GetValue(Directory) is { } given)
            return Uuid.TryParse(given, out Uuid id)
                ? id
                : throw new UsageException($"--directory {given}: expected the id from 'moldau cluster quorum'");
        QuorumReplica[] found = [.. replicas.Where(replica => replica.Id == node)];
        return found.Length switch
        {
            0 => null,
            1 => found[0].DirectoryId,
            _ => throw new UsageException(
                $"node {node} has several directories, choose one with --directory: {string.Join(", ", found.Select(static replica => replica.DirectoryId))}"
            ),
        };
    }

    private static VoterEndpoint ParseAddress(string text)
    {
        int scheme = text.IndexOf("://", StringComparison.Ordinal);
        string address = scheme < 0 ? text : text[(scheme + 3)..];
        int colon = address.LastIndexOf(':');
        if (
            colon <= 0
            || !ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port)
            || port == 0
        )
            throw new UsageException($"--address {text}: expected HOST:PORT, for example controller4.example:9093");
        return new VoterEndpoint(scheme <= 0 ? "CONTROLLER" : text[..scheme], address[..colon].Trim('[', ']'), port);
    }
}
