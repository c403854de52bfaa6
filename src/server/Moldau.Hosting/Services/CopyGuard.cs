using System.Globalization;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Hosting.Services;

/// <summary>
/// Keeps a copy of a node's directory from starting beside its original, whose place in the quorum, registration and store it would take.
/// The directory remembers the address of its last run. A node with another address asks there: if it has moved, nobody answers in its
/// name. A restored directory does not start at the address of a node of its origin either, or without the origin's security.
/// </summary>
internal sealed class CopyGuard(ServiceContext context) : INodeService
{
    private const string FileName = OwnFiles.Address;
    private const int FileBytesMax = 1024;
    private const sbyte Brokers = 1,
        Controllers = 2;

    /// <summary>How long a host that no longer exists delays the start.</summary>
    private static readonly TimeSpan ConnectTime = TimeSpan.FromSeconds(2);

    /// <summary>How long a reachable host has to answer. With little CPU, the first TLS and SASL handshakes take seconds.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(15);

    private readonly NodeOptions options = context.Options;
    private readonly IFileSystem files = context.Node.Files;

    /// <summary>Gets the definition of the service, whose preparation throws a <see cref="NodeStartException"/> for a copy.</summary>
    public static ServiceDefinition Definition { get; } =
        new("copy guard", static _ => true) { PrepareAsync = static context => new CopyGuard(context).CheckAsync(), RunsInDrill = true };

    /// <inheritdoc/>
    public string? Address => null;

    private bool IsBroker => NodeRoles.OrBoth(options.Values).IsBroker;

    /// <summary>Remembers the address of the started node.</summary>
    public void Start()
    {
        try
        {
            if (
                AddressIn(context.Node.Listeners) is { } address
                && AtomicFile.Read(files, options.MetadataLogDir, FileName, FileBytesMax) != address
            )
                AtomicFile.Write(files, options.MetadataLogDir, FileName, address);
        }
        catch (IOException failure)
        {
            context.Logger.AddressNotRemembered(options.MetadataLogDir, failure.Message);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task<INodeService> CheckAsync()
    {
        await CheckRestoredAsync();
        if (
            ReadLast() is not var (host, port, clusterId)
            || AddressIn(options.Listeners) == $"{host}:{port}"
            || !await AnswersAsync(host, port, clusterId, options.NodeId, reason => context.Logger.OriginalNotRuledOut(host, port, reason))
            || IsInUse()
        )
            return this;
        throw new NodeStartException(
            $"{options.MetadataLogDir} is a copy: node {options.NodeId} of its cluster runs at {host}:{port}. 'moldau storage detach' makes copies "
                + "a cluster of their own. To move the node instead, stop it there first"
        );
    }

    // With the advertised address of the origin, clients and built-in services of this cluster would write to that one.
    private async Task CheckRestoredAsync()
    {
        if (context.ReadRestored() is not { } restored)
            return;
        if (restored.FindObjection(options) is { } objection)
            throw new NodeStartException(objection);
        if (restored.OriginId is not { } origin || OwnIn(options.Listeners) is not { AdvertisedPort: > 0 } own)
            return;
        // A missing answer needs no warning: this is the node's own address, which may be a proxy or may not resolve yet.
        if (await AnswersAsync(own.AdvertisedHost, own.AdvertisedPort, origin, nodeId: null, unanswered: null))
        {
            throw new NodeStartException(
                $"this node advertises {own.AdvertisedHost}:{own.AdvertisedPort}, where the cluster {origin} still runs, from whose backup it was "
                    + "restored. Give it other addresses, or stop that cluster"
            );
        }
    }

    // Then the node that answers runs on this very directory, which the start reports.
    private bool IsInUse()
    {
        try
        {
            files.Lock(options.MetadataLogDir).Dispose();
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    private string? AddressIn(IEnumerable<ListenerOptions> listeners) =>
        OwnIn(listeners) is { } own ? string.Create(CultureInfo.InvariantCulture, $"{own.AdvertisedHost}:{own.AdvertisedPort}") : null;

    private ListenerOptions? OwnIn(IEnumerable<ListenerOptions> listeners)
    {
        string name = IsBroker ? NodeSecurity.ListenerOfBrokers(options.Values) : options.ControllerListeners[0].Name;
        return listeners.FirstOrDefault(each => string.Equals(each.Name, name, StringComparison.OrdinalIgnoreCase));
    }

    // The start reports a directory that cannot be read.
    private (string Host, int Port, string ClusterId)? ReadLast()
    {
        try
        {
            return
                AtomicFile.Read(files, options.MetadataLogDir, FileName, FileBytesMax) is { } text
                && text.LastIndexOf(':') is > 0 and var colon
                && ushort.TryParse(text.AsSpan(colon + 1), CultureInfo.InvariantCulture, out ushort port)
                && MetaProperties.Read(files, options.MetadataLogDir) is { } properties
                ? (text[..colon], port, properties.ClusterId)
                : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private async Task<bool> AcceptsAsync(string host, int port, Action<string>? unanswered)
    {
        using var timeout = new CancellationTokenSource(ConnectTime, context.Node.Scheduler.Time);
        try
        {
            await using IConnection accepted = await context.Node.Transport.ConnectAsync(host, port, timeout.Token);
            return true;
        }
        catch (IOException failure)
        {
            if (!ConnectionRefusal.IsCauseOf(failure))
                unanswered?.Invoke(failure.Message);
            return false;
        }
        catch (OperationCanceledException)
        {
            unanswered?.Invoke($"no connection within {(int)ConnectTime.TotalSeconds} s");
            return false;
        }
    }

    // Without an id, any node of the cluster counts. If it stays unknown what runs there, "unanswered" gets the reason.
    private async Task<bool> AnswersAsync(string host, int port, string clusterId, int? nodeId, Action<string>? unanswered)
    {
        if (!await AcceptsAsync(host, port, unanswered))
            return false;
        var peer = new PeerConnection(context.Node.Transport, context.Node.Scheduler, () => new ClientOptions
            {
                BootstrapServers = [],
                ClientId = $"copy-check-{options.NodeId}",
                ConnectTimeout = AnswerTime,
                RequestTimeout = AnswerTime,
                Security = IsBroker ? NodeSecurity.ToBrokers(options.Values) : NodeSecurity.ToControllers(options.Values),
            });
        try
        {
            KafkaConnection connection = await peer.ToAsync(host, port);
            DescribeClusterResponse answer = await connection.SendAsync(
                new DescribeClusterRequest { EndpointType = IsBroker ? Brokers : Controllers }
            );
            // Another node of the cluster may have got the address.
            return answer.ClusterId == clusterId
                && (
                    nodeId is null
                    || answer
                        .Brokers.Where(each => each.Host == host && each.Port == port)
                        .Select(static each => each.BrokerId)
                        .SequenceEqual([nodeId.Value])
                );
        }
        catch (Exception silent)
            when (silent
                    is KafkaException
                        or ConfigException
                        or MessageVersionException
                        or WireFormatException
                        or OperationCanceledException
            )
        {
            unanswered?.Invoke(silent.Message);
            return false;
        }
        finally
        {
            await peer.CloseAsync();
        }
    }
}
