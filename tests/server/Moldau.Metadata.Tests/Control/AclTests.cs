using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Metadata.Tests.Control;

public sealed class AclTests
{
    private readonly TestCluster cluster = new(configure: static options => options with { HasAuthorizer = true });

    [Theory]
    [InlineData("", "User:a", "*", ErrorCode.InvalidRequest)]
    [InlineData("t", "alice", "*", ErrorCode.InvalidRequest)]
    [InlineData("t", "User:a", "", ErrorCode.InvalidRequest)]
    [InlineData("t", "User:a", "10.0.0.0/99", ErrorCode.InvalidRequest)]
    [InlineData("t", "User:a", "10.0.0.0/8", ErrorCode.None)]
    [InlineData("t", "User:a", "somewhere", ErrorCode.None)]
    public void Entries_are_checked(string name, string principal, string host, ErrorCode expected) =>
        Assert.Equal([expected], Create(Topic(name, principal, host)));

    [Fact]
    public void Codes_must_be_known_and_no_filters()
    {
        Assert.Equal(
            Enumerable.Repeat(ErrorCode.InvalidRequest, 9),
            Create(
                Changed(static acl => acl.ResourceType = 1),
                Changed(static acl => acl.ResourceType = 99),
                Changed(static acl => acl.ResourcePatternType = (sbyte)PatternType.Match),
                Changed(static acl => acl.ResourcePatternType = 0),
                Changed(static acl => acl.Operation = (sbyte)AclOperation.Any),
                Changed(static acl => acl.Operation = 77),
                Changed(static acl => acl.PermissionType = (sbyte)AclPermission.Any),
                Changed(static acl => acl.PermissionType = 4),
                Changed(static acl => acl.ResourceType = (sbyte)ResourceType.Cluster)
            )
        );
        Assert.Empty(cluster.Log);
    }

    [Fact]
    public void An_entry_is_written_once()
    {
        Assert.Equal([ErrorCode.None, ErrorCode.None], Create(Topic("t"), Topic("t")));
        Assert.Equal([ErrorCode.None], Create(Topic("t")));
        Assert.Single(cluster.Lines());
        Delete(Filter("t"));
        Assert.Equal([ErrorCode.None], Create(Topic("t")));
        Assert.Equal(3, cluster.Log.Count);
        Assert.Equal("t", Assert.Single(cluster.Published.Acls.Entries.Values).ResourceName);
    }

    [Fact]
    public void Ranges_of_addresses_need_a_version_that_all_nodes_understand()
    {
        var older = new TestCluster(level: 31, configure: static options => options with { HasAuthorizer = true });
        CreateAclsRequest request = new() { Creations = [Topic("t", "User:a", "10.0.0.0/8"), Topic("t")] };
        Assert.Equal(
            [(short)ErrorCode.UnsupportedVersion, 0],
            older.Run(older.Controller.CreateAcls(request)).Results.Select(static result => result.ErrorCode)
        );
    }

    [Fact]
    public void Without_an_authorizer_nothing_changes()
    {
        var open = new TestCluster();
        Assert.Equal(
            (short)ErrorCode.SecurityDisabled,
            Assert.Single(open.Run(open.Controller.CreateAcls(new CreateAclsRequest { Creations = [Topic("t")] })).Results).ErrorCode
        );
        Assert.Equal(
            (short)ErrorCode.SecurityDisabled,
            Assert.Single(open.Run(open.Controller.DeleteAcls(new DeleteAclsRequest { Filters = [Filter("t")] })).FilterResults).ErrorCode
        );
        Assert.Empty(open.Log);
    }

    [Fact]
    public void ACL_filters_match_by_name_and_by_effect_on_a_name()
    {
        Create(Topic("orders"), Topic("*"), Topic("ord", pattern: PatternType.Prefixed), Topic("other"), Topic("orders", "User:b"));
        Assert.Equal(["orders", "orders"], Names(Delete(Filter("orders"), dryRun: true)));
        Assert.Equal(["*", "ord", "orders", "orders"], Names(Delete(Filter("orders", PatternType.Match), dryRun: true)));
        Assert.Equal(["ord"], Names(Delete(Filter(null, PatternType.Prefixed), dryRun: true)));
        DeleteAclsRequest.DeleteAclsFilter ofUser = Filter(null, PatternType.Any);
        ofUser.PrincipalFilter = "User:b";
        Assert.Equal(["orders"], Names(Delete(ofUser)));
        Assert.Equal(4, cluster.Image.Acls.Entries.Count);
        Assert.Equal(
            [(short)ErrorCode.InvalidRequest],
            cluster
                .Run(cluster.Controller.DeleteAcls(new DeleteAclsRequest { Filters = [new()] }))
                .FilterResults.Select(static result => result.ErrorCode)
        );

        static string[] Names(DeleteAclsResponse response) =>
            [.. response.FilterResults[0].MatchingAcls.Select(static acl => acl.ResourceName).Order(StringComparer.Ordinal)];
    }

    [Fact]
    public void A_request_that_would_delete_too_many_deletes_nothing()
    {
        for (int batch = 0; batch < 2; batch++)
        {
            int first = batch * 6_000;
            Create([.. Enumerable.Range(first, 6_000).Select(static number => Topic($"t{number}"))]);
        }

        DeleteAclsResponse response = Delete(Filter(null, PatternType.Any));
        Assert.Equal((short)ErrorCode.InvalidRequest, Assert.Single(response.FilterResults).ErrorCode);
        Assert.Equal(12_000, cluster.Image.Acls.Entries.Count);
    }

    [Fact]
    public void A_delta_lists_additions_and_removals_also_after_a_snapshot()
    {
        Create(Topic("kept"), Topic("lost"));
        MetadataImage before = cluster.Published;
        Delete(Filter("lost"));
        Create(Topic("new"));
        var delta = MetadataDelta.ForSnapshot(before);
        foreach (MetadataRecord record in ImageWriter.Write(cluster.Published))
            delta.Replay(record.Message);
        delta.FinishSnapshot();
        AclsDelta acls = delta.Acls();
        Assert.Equal(("lost", "new"), (Assert.Single(acls.Removed).ResourceName, Assert.Single(acls.Added).ResourceName));
    }

    private static CreateAclsRequest.AclCreation Topic(
        string name,
        string principal = "User:a",
        string host = Acl.Wildcard,
        PatternType pattern = PatternType.Literal
    ) =>
        new()
        {
            ResourceType = (sbyte)ResourceType.Topic,
            ResourceName = name,
            ResourcePatternType = (sbyte)pattern,
            Principal = principal,
            Host = host,
            Operation = (sbyte)AclOperation.Read,
            PermissionType = (sbyte)AclPermission.Allow,
        };

    private static CreateAclsRequest.AclCreation Changed(Action<CreateAclsRequest.AclCreation> change)
    {
        CreateAclsRequest.AclCreation acl = Topic("t");
        change(acl);
        return acl;
    }

    private static DeleteAclsRequest.DeleteAclsFilter Filter(string? name, PatternType pattern = PatternType.Literal) =>
        new()
        {
            ResourceTypeFilter = (sbyte)ResourceType.Any,
            ResourceNameFilter = name,
            PatternTypeFilter = (sbyte)pattern,
            PrincipalFilter = null,
            HostFilter = null,
            Operation = (sbyte)AclOperation.Any,
            PermissionType = (sbyte)AclPermission.Any,
        };

    private ErrorCode[] Create(params CreateAclsRequest.AclCreation[] acls) =>
        [
            .. cluster
                .Run(cluster.Controller.CreateAcls(new CreateAclsRequest { Creations = [.. acls] }))
                .Results.Select(static result => (ErrorCode)result.ErrorCode),
        ];

    private DeleteAclsResponse Delete(DeleteAclsRequest.DeleteAclsFilter filter, bool dryRun = false)
    {
        ControllerResult<DeleteAclsResponse> result = cluster.Controller.DeleteAcls(new DeleteAclsRequest { Filters = [filter] });
        return dryRun ? result.Response : cluster.Run(result);
    }
}
