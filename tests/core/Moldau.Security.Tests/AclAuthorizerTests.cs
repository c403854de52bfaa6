using Moldau.Security.Authorization;

namespace Moldau.Security.Tests;

public sealed class AclAuthorizerTests
{
    private readonly AclAuthorizer authorizer = new([new Principal(Principal.User, "root")], allowsWithoutAcls: false);

    public AclAuthorizerTests() => authorizer.CompleteLoad();

    [Fact]
    public void Only_super_users_may_do_anything_before_the_entries_are_known()
    {
        var early = new AclAuthorizer([new Principal(Principal.User, "root")], allowsWithoutAcls: true);
        early.Change([], [Allow("t")]);
        Assert.True(early.IsReadyFor(Caller(early, "root")));
        Assert.False(early.IsReadyFor(Caller(early)));
        Assert.True(early.IsAllowed(Caller(early, "root"), AclOperation.ClusterAction, ResourceType.Cluster, Access.ClusterName));
        Assert.False(early.IsAllowed(Caller(early), AclOperation.Read, ResourceType.Topic, "t"));
    }

    [Theory]
    [InlineData("t", PatternType.Literal, "t", true)]
    [InlineData("t", PatternType.Literal, "ta", false)]
    [InlineData("*", PatternType.Literal, "ta", true)]
    [InlineData("t", PatternType.Prefixed, "ta", true)]
    [InlineData("t", PatternType.Prefixed, "t", true)]
    [InlineData("ta", PatternType.Prefixed, "t", false)]
    [InlineData("*", PatternType.Prefixed, "ta", false)]
    [InlineData("*", PatternType.Prefixed, "*a", true)]
    public void An_entry_applies_to_a_name_a_prefix_or_all_names(string pattern, PatternType type, string topic, bool expected)
    {
        Add(Allow(pattern) with { PatternType = type });
        Assert.Equal(expected, Allows(AclOperation.Read, topic));
        Assert.False(authorizer.IsAllowed(Caller(authorizer), AclOperation.Read, ResourceType.Group, topic));
    }

    [Theory]
    [InlineData(AclOperation.Read, AclOperation.Describe, true)]
    [InlineData(AclOperation.Write, AclOperation.Describe, true)]
    [InlineData(AclOperation.Delete, AclOperation.Describe, true)]
    [InlineData(AclOperation.Alter, AclOperation.Describe, true)]
    [InlineData(AclOperation.Create, AclOperation.Describe, false)]
    [InlineData(AclOperation.AlterConfigs, AclOperation.DescribeConfigs, true)]
    [InlineData(AclOperation.AlterConfigs, AclOperation.Describe, false)]
    [InlineData(AclOperation.Describe, AclOperation.Read, false)]
    [InlineData(AclOperation.All, AclOperation.Write, true)]
    public void Permission_to_read_or_write_implies_permission_to_describe(AclOperation granted, AclOperation asked, bool expected)
    {
        Add(Allow("t") with { Operation = granted });
        Assert.Equal(expected, Allows(asked, "t"));
    }

    [Fact]
    public void Denial_precedes_permission_and_implies_nothing()
    {
        Add(
            Allow("*") with
            {
                Operation = AclOperation.All,
                Principal = "User:*",
            },
            Allow("secret") with
            {
                PatternType = PatternType.Prefixed,
                Permission = AclPermission.Deny,
            }
        );
        Assert.False(Allows(AclOperation.Read, "secrets"));
        Assert.True(Allows(AclOperation.Describe, "secrets"));
        Assert.True(Allows(AclOperation.Read, "open"));
        Assert.True(authorizer.IsAllowed(Caller(authorizer, "bob"), AclOperation.Read, ResourceType.Topic, "secrets"));
        Assert.True(authorizer.IsAllowed(Caller(authorizer, "root"), AclOperation.Read, ResourceType.Topic, "secrets"));
    }

    [Theory]
    [InlineData("*", "10.1.2.3", true)]
    [InlineData("10.1.2.3", "10.1.2.3", true)]
    [InlineData("10.1.2.4", "10.1.2.3", false)]
    [InlineData("10.1.0.0/16", "10.1.2.3", true)]
    [InlineData("10.1.9.9/16", "10.1.2.3", true)]
    [InlineData("10.1.2.2/31", "10.1.2.3", true)]
    [InlineData("10.1.2.2/32", "10.1.2.3", false)]
    [InlineData("0.0.0.0/0", "10.1.2.3", true)]
    [InlineData("0.0.0.0/0", "2001:db8::1", false)]
    [InlineData("10.1.0.0/33", "10.1.2.3", false)]
    [InlineData("10.1/16", "10.1.2.3", false)]
    [InlineData("2001:db8::/32", "2001:db8::1", true)]
    [InlineData("2001:db9::/32", "2001:db8::1", false)]
    [InlineData("0:0:0:0:0:0:0:1", "::1", true)]
    [InlineData("::/0", "::1", true)]
    [InlineData("::/0", "", false)]
    public void A_host_is_an_address_or_a_range(string host, string caller, bool expected)
    {
        Add(Allow("t") with { Host = host });
        Assert.Equal(
            expected,
            authorizer.IsAllowed(
                new Access(new Principal(Principal.User, "alice"), caller, authorizer),
                AclOperation.Read,
                ResourceType.Topic,
                "t"
            )
        );
    }

    [Fact]
    public void A_resource_without_entries_can_be_open_to_everybody()
    {
        var open = new AclAuthorizer([], allowsWithoutAcls: true);
        open.CompleteLoad();
        open.Change(
            [],
            [
                Allow("mine") with
                {
                    Principal = "User:bob",
                },
                Allow("ours") with
                {
                    Principal = "User:bob",
                    PatternType = PatternType.Prefixed,
                },
            ]
        );
        Assert.True(Allows("free"));
        Assert.False(Allows("mine"));
        Assert.False(Allows("ours-too"));
        open.Change([Allow("mine") with { Principal = "User:bob" }], []);
        Assert.True(Allows("mine"));

        bool Allows(string topic) => open.IsAllowed(Caller(open), AclOperation.Read, ResourceType.Topic, topic);
    }

    [Fact]
    public void Removed_entries_no_longer_count()
    {
        Acl[] acls = [.. Enumerable.Range(0, 50).Select(number => Allow($"t{number}"))];
        Add(acls);
        authorizer.Change([acls[7], acls[49], acls[0]], [Allow("x")]);
        Assert.Equal(
            [.. Enumerable.Range(0, 50).Except([0, 7, 49])],
            Enumerable.Range(0, 50).Where(number => Allows(AclOperation.Read, $"t{number}"))
        );
        Assert.True(Allows(AclOperation.Read, "x"));
    }

    [Theory]
    [InlineData(true, "a")]
    [InlineData(true, "a", "!ab")]
    [InlineData(true, "a*", "!ab*")]
    [InlineData(true, "*", "!a*")]
    [InlineData(false)]
    [InlineData(false, "a", "!a")]
    [InlineData(false, "ab", "!a*")]
    [InlineData(false, "ab*", "!a*")]
    [InlineData(false, "a", "!*")]
    public void A_producer_id_needs_one_topic_that_can_be_written(bool expected, params string[] patterns)
    {
        foreach (string pattern in patterns)
        {
            string name = pattern.TrimStart('!');
            bool isPrefix = name.Length > 1 && name.EndsWith('*');
            Add(
                Allow(isPrefix ? name[..^1] : name) with
                {
                    Operation = AclOperation.Write,
                    PatternType = isPrefix ? PatternType.Prefixed : PatternType.Literal,
                    Permission = pattern[0] == '!' ? AclPermission.Deny : AclPermission.Allow,
                }
            );
        }

        Assert.Equal(expected, Caller(authorizer).AllowsOnAny(AclOperation.Write, ResourceType.Topic));
        Assert.True(Caller(authorizer, "root").AllowsOnAny(AclOperation.Write, ResourceType.Topic));
    }

    [Fact]
    public void Members_of_a_role_may_do_what_the_role_may()
    {
        Acl member = new(
            ResourceType.User,
            "User:alice",
            PatternType.Literal,
            "Role:billing",
            Acl.Wildcard,
            AclOperation.All,
            AclPermission.Allow
        );
        Add(
            Allow("bills") with
            {
                Principal = "Role:billing",
            },
            member with
            {
                ResourceName = "User:team-",
                PatternType = PatternType.Prefixed,
            }
        );
        Assert.False(Allows(AclOperation.Read, "bills"));
        Assert.True(Caller(authorizer, "team-1").Allows(AclOperation.Read, ResourceType.Topic, "bills"));
        Add(member);
        Assert.True(Allows(AclOperation.Read, "bills"));
        Add(Allow("bills") with { Permission = AclPermission.Deny });
        Assert.False(Allows(AclOperation.Read, "bills"));
        authorizer.Change([member with { ResourceName = "User:team-", PatternType = PatternType.Prefixed }], []);
        Assert.False(Caller(authorizer, "team-1").Allows(AclOperation.Read, ResourceType.Topic, "bills"));
    }

    [Fact]
    public void Members_of_a_role_may_do_nothing_to_each_other()
    {
        Acl member = new(
            ResourceType.User,
            "User:alice",
            PatternType.Literal,
            "Role:billing",
            Acl.Wildcard,
            AclOperation.All,
            AclPermission.Allow
        );
        Add(member, member with { ResourceName = "User:bob" });
        Assert.False(Caller(authorizer).Allows(AclOperation.CreateTokens, ResourceType.User, "User:bob"));
        Assert.False(Caller(authorizer).Allows(AclOperation.DescribeTokens, ResourceType.User, "User:bob"));
        Assert.False(Caller(authorizer).AllowsOnAny(AclOperation.CreateTokens, ResourceType.User));
        Add(member with { ResourceName = "User:bob", Operation = AclOperation.CreateTokens });
        Assert.True(Caller(authorizer).Allows(AclOperation.CreateTokens, ResourceType.User, "User:bob"));
    }

    [Theory]
    [InlineData(AclOperation.Describe, AclPermission.Allow, "Role:billing")]
    [InlineData(AclOperation.All, AclPermission.Deny, "Role:billing")]
    [InlineData(AclOperation.All, AclPermission.Allow, "User:billing")]
    public void Other_entries_about_users_make_no_members(AclOperation operation, AclPermission permission, string principal)
    {
        Add(
            Allow("bills") with
            {
                Principal = principal,
            },
            new Acl(ResourceType.User, "User:alice", PatternType.Literal, principal, Acl.Wildcard, operation, permission)
        );
        Assert.False(Allows(AclOperation.Read, "bills"));
    }

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.2", true)]
    [InlineData("10.0.0.1", "10.0.0.1", false)]
    [InlineData("10.0.0.1", "10.0.0.0/8", false)]
    [InlineData("10.0.0.0/8", "10.0.0.0/9", true)]
    [InlineData("10.0.0.0/9", "10.0.0.0/8", false)]
    [InlineData("10.0.0.0/8", "10.0.0.0", true)]
    [InlineData("0.0.0.0/0", "*", false)]
    [InlineData("*", "10.0.0.1", true)]
    [InlineData("fd00::/8", "fd00::/9", true)]
    [InlineData("fd00::1", "fd00:0::1", false)]
    public void A_user_without_an_address_is_allowed_what_one_address_is(string allowed, string denied, bool isAllowed)
    {
        Add(Allow("t") with { Host = allowed }, Allow("t") with { Host = denied, Permission = AclPermission.Deny });
        Assert.Equal(isAllowed, authorizer.WouldAllow(Principal.Parse("User:alice"), AclOperation.Read, ResourceType.Topic, "t"));
    }

    [Fact]
    public void A_check_allocates_nothing()
    {
        Add([
            .. Enumerable
                .Range(0, 1000)
                .Select(number =>
                    Allow($"team{number % 7}-{number}") with
                    {
                        PatternType = number % 2 == 0 ? PatternType.Literal : PatternType.Prefixed,
                        Host = "10.0.0.0/8",
                    }
                ),
        ]);
        Access caller = Caller(authorizer);
        Assert.True(caller.Allows(AclOperation.Read, ResourceType.Topic, "team0-777-orders"));
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 1000; i++)
            caller.Allows(AclOperation.Read, ResourceType.Topic, "team0-777-orders");
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private static Acl Allow(string topic) =>
        new(ResourceType.Topic, topic, PatternType.Literal, "User:alice", Acl.Wildcard, AclOperation.Read, AclPermission.Allow);

    private static Access Caller(AclAuthorizer authorizer, string name = "alice") =>
        new(new Principal(Principal.User, name), "10.0.0.1", authorizer);

    private void Add(params Acl[] acls) => authorizer.Change([], acls);

    private bool Allows(AclOperation operation, string topic) =>
        authorizer.IsAllowed(Caller(authorizer), operation, ResourceType.Topic, topic);
}
