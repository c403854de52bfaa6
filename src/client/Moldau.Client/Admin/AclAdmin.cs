using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Client.Admin;

/// <summary>Manages access control entries. See <see cref="AdminClient"/>.</summary>
public sealed class AclAdmin
{
    private const short FirstMetadataWithTags = 9;
    private const int TopicsPerRequest = 1000;

    private readonly AdminRequests requests;

    internal AclAdmin(AdminRequests requests) => this.requests = requests;

    /// <summary>Creates entries (CreateAcls). An entry that exists is no error.</summary>
    /// <exception cref="KafkaException">An entry is invalid, or the cluster has no authorizer. The other entries may have been
    /// created.</exception>
    public async Task CreateAsync(IReadOnlyCollection<AclEntry> entries, CancellationToken cancellation = default)
    {
        var request = new CreateAclsRequest();
        foreach (AclEntry entry in entries)
        {
            CreateAclsRequest.AclCreation creation = request.Creations.Add();
            (creation.ResourceType, creation.ResourceName, creation.ResourcePatternType) = (
                (sbyte)entry.ResourceType,
                entry.ResourceName,
                (sbyte)entry.Pattern
            );
            (creation.Principal, creation.Host) = (entry.Principal, entry.Host);
            (creation.Operation, creation.PermissionType) = ((sbyte)entry.Operation, (sbyte)entry.Permission);
        }

        CreateAclsResponse response = await requests.AnyAsync(
            "access control entries",
            ApiKey.CreateAcls,
            _ => request,
            static response =>
                response
                    .Results.Select(static result => AdminRequests.Retriable(result.ErrorCode))
                    .FirstOrDefault(static error => error != ErrorCode.None),
            cancellation
        );
        foreach ((CreateAclsResponse.AclCreationResult result, AclEntry entry) in response.Results.Zip(entries))
            ThrowIfFailed(result.ErrorCode, result.ErrorMessage, $"{entry.Principal} on {entry.ResourceName}");
    }

    /// <summary>Returns the entries that match a filter (DescribeAcls).</summary>
    /// <exception cref="KafkaException">The cluster has no authorizer, or does not allow the request.</exception>
    public async Task<IReadOnlyList<AclEntry>> DescribeAsync(AclFilter filter, CancellationToken cancellation = default) =>
        [
            .. from resource in (await DescribeAsync(filter, isQuestion: false, cancellation)).Resources
            from acl in resource.Acls
            select new AclEntry((ResourceType)resource.ResourceType, resource.ResourceName, acl.Principal, (AclOperation)acl.Operation)
            {
                Pattern = (PatternType)resource.PatternType,
                Host = acl.Host,
                Permission = (AclPermission)acl.PermissionType,
            },
        ];

    /// <summary>
    /// Returns whether another principal may do an operation, for a service that acts for it. A Moldau broker asks the authorizer that
    /// decides about requests. Apache Kafka cannot be asked, so that its ACLs are evaluated here. Needs Describe on the cluster.
    /// </summary>
    /// <param name="principal">The principal, such as <c>User:alice</c>.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="type">The type of the resource.</param>
    /// <param name="name">The name of the resource.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The cluster has no authorizer, or does not allow the request.</exception>
    public async Task<AccessDecision> CheckAsync(
        string principal,
        AclOperation operation,
        ResourceType type,
        string name,
        CancellationToken cancellation = default
    )
    {
        AclFilter ofResource = Matching(type, name);
        DescribeAclsResponse response = await DescribeAsync(
            ofResource with
            {
                Principal = principal,
                Operation = operation,
            },
            isQuestion: true,
            cancellation
        );
        if (response.IsAllowed is { } isAllowed)
            return new AccessDecision(isAllowed, IsExact: true);
        // The entries of a user are its roles.
        IEnumerable<AclEntry> entries = (await DescribeAsync(ofResource, cancellation)).Union(
            await DescribeAsync(Matching(ResourceType.User, principal), cancellation)
        );
        var authorizer = new AclAuthorizer([], allowsWithoutAcls: false);
        authorizer.Change([], [.. entries.Select(ToAcl)]);
        authorizer.CompleteLoad();
        return new AccessDecision(authorizer.WouldAllow(Principal.Parse(principal), operation, type, name), IsExact: false);

        static AclFilter Matching(ResourceType type, string name) =>
            new()
            {
                ResourceType = type,
                ResourceName = name,
                Pattern = PatternType.Match,
            };

        static Acl ToAcl(AclEntry entry) =>
            new(entry.ResourceType, entry.ResourceName, entry.Pattern, entry.Principal, entry.Host, entry.Operation, entry.Permission);
    }

    /// <summary>Deletes the entries that match a filter and returns them (DeleteAcls).</summary>
    /// <exception cref="KafkaException">The cluster has no authorizer, does not allow the request, or more entries match than one request
    /// may delete.</exception>
    public Task<IReadOnlyList<AclEntry>> DeleteAsync(AclFilter filter, CancellationToken cancellation = default) =>
        DeleteAllAsync([filter], cancellation);

    /// <summary>As <see cref="DeleteAsync"/>, with several filters in one request.</summary>
    internal async Task<IReadOnlyList<AclEntry>> DeleteAllAsync(IReadOnlyList<AclFilter> filters, CancellationToken cancellation)
    {
        var request = new DeleteAclsRequest();
        foreach (AclFilter filter in filters)
            request.Filters.Add(Fill(new DeleteAclsRequest.DeleteAclsFilter(), filter));
        DeleteAclsResponse response = await requests.AnyAsync(
            "access control entries",
            ApiKey.DeleteAcls,
            _ => request,
            static response => AdminRequests.Retriable(response.FilterResults[0].ErrorCode),
            cancellation
        );
        foreach (DeleteAclsResponse.DeleteAclsFilterResult result in response.FilterResults)
            ThrowIfFailed(result.ErrorCode, result.ErrorMessage, "access control entries");
        return
        [
            .. response
                .FilterResults.SelectMany(static result => result.MatchingAcls)
                .Select(static acl => new AclEntry(
                    (ResourceType)acl.ResourceType,
                    acl.ResourceName,
                    acl.Principal,
                    (AclOperation)acl.Operation
                )
                {
                    Pattern = (PatternType)acl.PatternType,
                    Host = acl.Host,
                    Permission = (AclPermission)acl.PermissionType,
                }),
        ];
    }

    /// <summary>
    /// Returns what the client's own user may do with topics (Metadata, KIP-430). The brokers decide, also about topics that do not exist.
    /// </summary>
    /// <returns>The operations by the name of the topic; none if the user may not even describe it.</returns>
    /// <exception cref="KafkaException">No broker responds.</exception>
    public async Task<IReadOnlyDictionary<string, IReadOnlyList<AclOperation>>> TopicOperationsAsync(
        IReadOnlyCollection<string> topics,
        CancellationToken cancellation = default
    )
    {
        Dictionary<string, IReadOnlyList<AclOperation>> allowed = new(StringComparer.Ordinal);
        foreach (string[] chunk in topics.Chunk(TopicsPerRequest))
        {
            MetadataResponse response = await requests.AnyAsync(
                "permissions for topics",
                ApiKey.Metadata,
                _ => OperationsRequest(chunk),
                static response => (ErrorCode)response.ErrorCode,
                cancellation
            );
            foreach (MetadataResponse.MetadataResponseTopic topic in response.Topics)
                allowed[topic.Name!] = OperationsIn(topic.TopicAuthorizedOperations);
        }

        return allowed;
    }

    /// <summary>Returns what the client's own user may do with the cluster (DescribeCluster, KIP-430).</summary>
    /// <returns>The operations; none if the user may not describe the cluster.</returns>
    /// <exception cref="KafkaException">No broker responds.</exception>
    public async Task<IReadOnlyList<AclOperation>> ClusterOperationsAsync(CancellationToken cancellation = default)
    {
        DescribeClusterResponse response = await requests.AnyAsync(
            "permissions for the cluster",
            ApiKey.DescribeCluster,
            static _ => new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );
        return OperationsIn(response.ClusterAuthorizedOperations);
    }

    private static T Fill<T>(T fields, AclFilter filter)
        where T : IAclFilterFields
    {
        fields.ResourceTypeFilter = (sbyte)filter.ResourceType;
        fields.ResourceNameFilter = filter.ResourceName;
        fields.PatternTypeFilter = (sbyte)filter.Pattern;
        fields.PrincipalFilter = filter.Principal;
        fields.HostFilter = filter.Host;
        fields.Operation = (sbyte)filter.Operation;
        fields.PermissionType = (sbyte)filter.Permission;
        return fields;
    }

    private async Task<DescribeAclsResponse> DescribeAsync(AclFilter filter, bool isQuestion, CancellationToken cancellation)
    {
        DescribeAclsResponse response = await requests.AnyAsync(
            "access control entries",
            ApiKey.DescribeAcls,
            // Earlier versions have no tagged fields.
            version => Fill(new DescribeAclsRequest { IsQuestion = isQuestion && version >= 2 }, filter),
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        ThrowIfFailed(response.ErrorCode, response.ErrorMessage, "access control entries");
        return response;
    }

    /// <summary>Has a broker of Moldau record in its audit log whether the user may do what it has asked of a service.</summary>
    /// <param name="operation">The operation that the request needs.</param>
    /// <param name="topics">The topics on which it needs it; none for the cluster.</param>
    /// <param name="what">The request to the service.</param>
    /// <param name="cancellation">Stops waiting.</param>
    internal Task AuditAsync(AclOperation operation, string[] topics, string what, CancellationToken cancellation) =>
        requests.AnyAsync(
            "the audit log",
            ApiKey.Metadata,
            version =>
            {
                MetadataRequest request = OperationsRequest(topics);
                if (version >= FirstMetadataWithTags)
                    request.Audit = new((sbyte)operation, what);
                return request;
            },
            static response => (ErrorCode)response.ErrorCode,
            cancellation
        );

    private static MetadataRequest OperationsRequest(string[] topics)
    {
        var request = new MetadataRequest
        {
            AllowAutoTopicCreation = false,
            IncludeTopicAuthorizedOperations = true,
            Topics = [],
        };
        foreach (string topic in topics)
            request.Topics.Add().Name = topic;
        return request;
    }

    // Each operation is the bit with its code. The highest bit alone means that the broker does not tell.
    private static AclOperation[] OperationsIn(int bits) =>
        [.. Enum.GetValues<AclOperation>().Where(operation => (bits & (1 << (int)operation)) != 0)];

    private static void ThrowIfFailed(short error, string? message, string what)
    {
        if (error != 0)
            throw KafkaException.Of((ErrorCode)error, what, message);
    }
}
