using System.Text.Json.Nodes;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Requests;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Tests.Handlers.Permissions;

/// <summary>
/// A node with an authorizer. Its administrator has a listener of its own; everybody else is <c>User:ANONYMOUS</c>, whose permissions a
/// test sets.
/// </summary>
internal sealed class GuardedNode
{
    private const int AdminPort = 9094,
        ControllerPort = 9093;
    private const short AclVersion = 3;

    private static readonly ErrorCode[] RefusalCodes =
    [
        ErrorCode.TopicAuthorizationFailed,
        ErrorCode.GroupAuthorizationFailed,
        ErrorCode.ClusterAuthorizationFailed,
        ErrorCode.TransactionalIdAuthorizationFailed,
        ErrorCode.DelegationTokenAuthorizationFailed,
    ];

    private readonly RawClient onBroker,
        onController;

    private GuardedNode(NodeWorld world, RawClient admin, RawClient onBroker, RawClient onController)
    {
        World = world;
        Admin = admin;
        this.onBroker = onBroker;
        this.onController = onController;
    }

    public NodeWorld World { get; }

    public RawClient Admin { get; }

    /// <summary>Gets the connection of <c>User:ANONYMOUS</c> to the broker.</summary>
    public RawClient Client => onBroker;

    public HandlerTable Handlers => World.Node.Part<ListenersPart>().Table;

    public static void Run(Func<GuardedNode, Task> scenario, params (string, string)[] settings) =>
        NodeWorld.Run(
            async world =>
                await scenario(
                    new GuardedNode(
                        world,
                        await world.ConnectAsync(AdminPort),
                        await world.ConnectAsync(),
                        await world.ConnectAsync(ControllerPort)
                    )
                ),
            [
                ("process.roles", "broker,controller"),
                ("listeners", $"PLAINTEXT://node:9092,CONTROLLER://node:{ControllerPort},ADMIN://node:{AdminPort}"),
                ("controller.listener.names", "CONTROLLER"),
                ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,ADMIN:PLAINTEXT"),
                ("inter.broker.listener.name", "PLAINTEXT"),
                ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
                ("super.users", "User:admin"),
                ("listener.name.admin.moldau.anonymous.principal", "User:admin"),
                .. settings,
            ]
        );

    /// <summary>Gives the client exactly these permissions.</summary>
    public async Task PermitAsync(params IEnumerable<(ResourceType Type, string Name, AclOperation Operation)> permissions)
    {
        var everything = new DeleteAclsRequest.DeleteAclsFilter
        {
            ResourceTypeFilter = (sbyte)ResourceType.Any,
            ResourceNameFilter = null,
            PatternTypeFilter = (sbyte)PatternType.Any,
            PrincipalFilter = null,
            HostFilter = null,
            Operation = (sbyte)AclOperation.Any,
            PermissionType = (sbyte)AclPermission.Any,
        };
        DeleteAclsResponse deleted = await Admin.AskAsync(new DeleteAclsRequest { Filters = [everything] }, AclVersion);
        Assert.Equal(0, deleted.FilterResults[0].ErrorCode);
        var request = new CreateAclsRequest();
        foreach ((ResourceType type, string name, AclOperation operation) in permissions)
        {
            request.Creations.Add(
                new CreateAclsRequest.AclCreation
                {
                    ResourceType = (sbyte)type,
                    ResourceName = name,
                    ResourcePatternType = (sbyte)PatternType.Literal,
                    Principal = Principal.Anonymous.ToString(),
                    Host = Acl.Wildcard,
                    Operation = (sbyte)operation,
                    PermissionType = (sbyte)AclPermission.Allow,
                }
            );
        }

        Assert.All((await Admin.AskAsync(request, AclVersion)).Results, static result => Assert.Equal(0, result.ErrorCode));
    }

    /// <summary>Sends a request as the client, to the listener that serves the API, and returns the response.</summary>
    public async Task<IResponse> AskAsync(IRequest request, short version, bool fromController = false)
    {
        bool isForNodes = fromController || !Handlers.All.Single(handler => handler.Key == request.Key).IsServedOn(ListenerKind.Broker);
        RawClient client = isForNodes ? onController : onBroker;
        await client.SendAsync(request, version);
        byte[]? frame = await client.ReadFrameAsync();
        Assert.True(frame is not null, $"{request.Key} was not answered");
        var reader = new WireReader(frame);
        MessageFrame.ReadResponseHeader(ref reader, request.Key, version);
        IResponse response = MessageCatalog.CreateResponse(request.Key)!;
        response.Read(ref reader, version);
        return response;
    }

    /// <summary>Returns the errors in a response that tell of a missing permission.</summary>
    public static IReadOnlyList<ErrorCode> RefusalsIn(IResponse response, short version) =>
        [.. ErrorsIn(response.ToJson(version)).Where(RefusalCodes.Contains).Distinct()];

    private static IEnumerable<ErrorCode> ErrorsIn(JsonNode? node) =>
        node switch
        {
            JsonObject fields => fields.SelectMany(static field =>
                field.Key is "errorCode" or "partitionErrorCode" ? [(ErrorCode)(long)field.Value!] : ErrorsIn(field.Value)
            ),
            JsonArray items => items.SelectMany(ErrorsIn),
            _ => [],
        };
}
