using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Starting;

namespace Moldau.KafkaTools;

/// <summary>Represents the connection of a tool to the brokers or, with <c>--bootstrap-controller</c>, to the active controller.</summary>
internal sealed class ToolCluster : IAsyncDisposable
{
    public static readonly ToolOption Server = new("bootstrap-server HOST:PORT,...", "The brokers to connect to."),
        ServerOrBrokerList = new("bootstrap-server|broker-list HOST:PORT,...", Server.Help),
        Controller = new("bootstrap-controller HOST:PORT,...", "The controllers to connect to, instead of brokers."),
        Config = new("command-config FILE", "A client properties file.");

    private const sbyte ControllerEndpoints = 2;

    private readonly SocketTransport sockets;

    /// <summary>Initializes the client without connecting.</summary>
    /// <param name="failure">Kafka's message if it cannot create the client of the tool.</param>
    /// <param name="bootstrap">The servers if the line names none.</param>
    public ToolCluster(
        ToolLine line,
        Dictionary<string, string>? properties = null,
        string failure = "Failed to create new KafkaAdminClient",
        string? bootstrap = null
    )
    {
        string option = line.AtMostOneOf("bootstrap-server", "bootstrap-controller") ?? "bootstrap-server";
        UsesControllers = option == "bootstrap-controller";
        string servers = string.Join(
            ',',
            (line.Text(option) ?? bootstrap ?? line.Required(option)).Split(',', StringSplitOptions.TrimEntries).Select(AddressOf)
        );
        properties ??= ToolProperties.Read(line, "command-config");
        sockets = new SocketTransport { OutgoingSendBufferBytes = properties.TakeNumber<int>("send.buffer.bytes") ?? 0 };
        bool waitsForNames = properties.TakeNumber<long>("bootstrap.resolve.timeout.ms") > 0;
        Properties = ToolProperties.ForClient(properties);
        ClientOptions defaults = OptionsFor(servers, waitsForNames, failure) with
        {
            ClientId = "adminclient-1",
            MetricsPush = false,
            LoggerFactory = new LineLogger(LogLevel.Warning, Time, Console.Error),
        };
        try
        {
            Client = KafkaClient.CreateOn(sockets, Properties.ApplyTo(defaults));
        }
        catch (FormatException e)
        {
            throw JavaException.InvalidSetting(e.Message);
        }
    }

#pragma warning disable RS0030 // The composition root chooses the clock.
    public static TimeProvider Time => TimeProvider.System;
#pragma warning restore RS0030

    public bool UsesControllers { get; }

    public KafkaProperties Properties { get; }

    public KafkaClient Client { get; private set; }

    public AdminClient Admin => Client.Admin;

    /// <summary>Gets the sender for requests whose responses have more fields than <see cref="Admin"/> returns.</summary>
    public AdminRequests Requests => new(Client.Cluster);

    /// <summary>Waits for the cluster until <c>default.api.timeout.ms</c> has passed. Init containers rely on that wait.</summary>
    /// <param name="call">Kafka's name of the first call, which its timeout message includes.</param>
    public async Task ConnectAsync(string call)
    {
        bool hasWarned = false;
        try
        {
            await RetryAsync(AttemptAsync);
        }
        catch (KafkaException e) when (e.IsRetriable)
        {
            throw JavaException.Of(ErrorCode.RequestTimedOut, $"Timed out waiting for a node assignment. Call: {call}", e.Message);
        }

        if (UsesControllers)
            await MoveToActiveControllerAsync();

        async Task<KafkaConnection> AttemptAsync(CancellationToken cancellation)
        {
            try
            {
                return await Client.Cluster.AnyAsync(hasWarned, cancellation);
            }
            catch (KafkaException e) when (e.IsRetriable && !hasWarned)
            {
                hasWarned = true;
                Terminal.Warning($"{e.Message}; retrying for {Client.Cluster.Options.OperationTimeout.TotalSeconds} s");
                throw;
            }
        }
    }

    /// <summary>Describes the cluster. With <see cref="UsesControllers"/>, its nodes are the controllers.</summary>
    public async Task<ClusterDescription> DescribeAsync()
    {
        if (!UsesControllers)
            return await Admin.Cluster.DescribeAsync();
        DescribeClusterResponse response = await SendAsync(new DescribeClusterRequest { EndpointType = ControllerEndpoints });
        JavaException.ThrowIfFailed((ErrorCode)response.ErrorCode, response.ErrorMessage);
        return new(
            response.ClusterId,
            response.ControllerId,
            [.. response.Brokers.Select(static node => new BrokerEndpoint(node.BrokerId, node.Host, node.Port, node.Rack))]
        );
    }

    /// <summary>Sends a request to the node with an id, or to any node.</summary>
    public Task<TResponse> SendAsync<TResponse>(IRequest<TResponse> request, int? node = null)
        where TResponse : IResponse, new() =>
        RetryAsync(async cancellation =>
        {
            KafkaConnection connection = node is null
                ? await Client.Cluster.AnyAsync(isRepeated: false, cancellation)
                : await ConnectToAsync(
                    (await DescribeAsync()).Brokers.FirstOrDefault(each => each.Id == node)
                        ?? throw new KafkaTimeoutException($"no node with id {node} is alive"),
                    cancellation
                );
            return await connection.SendAsync(request, cancellation: cancellation);
        });

    public Task<KafkaConnection> ConnectToAsync(BrokerEndpoint node, CancellationToken cancellation) =>
        Client.Cluster.Links.ConnectAsync(node, LinkPurpose.General, 0, cancellation);

    public ValueTask DisposeAsync() => Client.DisposeAsync();

    // Java's clients accept a listener name before the address, and an empty host.
    private static string AddressOf(string server) =>
        server.Split("://")[^1] switch
        {
            [':', not ':', ..] port => $"localhost{port}",
            var address => address,
        };

    private ClientOptions OptionsFor(string servers, bool waitsForNames, string failure)
    {
        try
        {
            var options = ClientOptions.For(servers);
            // Otherwise the console producer would report each record for a misspelled host after a minute, and exit with 0.
            return waitsForNames || options.BootstrapServers.Any(each => sockets.AddressesOf(HostAndPort.Parse(each).Host).Count > 0)
                ? options
                : throw new FormatException($"No resolvable bootstrap urls given in bootstrap.servers: {servers}");
        }
        catch (FormatException e)
        {
            throw JavaException.General(failure, JavaException.InvalidSetting(e.Message).Text);
        }
    }

    private Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> attempt) =>
        Client.Cluster.Retries.RunAsync("the cluster", Client.Cluster.Options.OperationTimeout, attempt, CancellationToken.None);

    // Unlike brokers, standby controllers do not forward requests.
    private async Task MoveToActiveControllerAsync()
    {
        BrokerEndpoint active = await RetryAsync(async _ =>
        {
            ClusterDescription quorum = await DescribeAsync();
            return quorum.Brokers.FirstOrDefault(node => node.Id == quorum.ControllerId)
                ?? throw new KafkaTimeoutException("the KRaft quorum has no active controller");
        });
        await Client.DisposeAsync();
        Client = KafkaClient.CreateOn(
            sockets,
            Client.Cluster.Options with
            {
                BootstrapServers = [$"{new HostAndPort(active.Host, active.Port)}"],
            }
        );
    }
}
