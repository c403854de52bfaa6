using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Metadata.Tests.Control;

public sealed class ScramTests
{
    private readonly TestCluster cluster = new();

    [Fact]
    public void A_user_can_be_altered_once_in_a_request_and_other_errors_come_first()
    {
        Set("alice");
        Assert.Equal([("alice", ErrorCode.DuplicateResource)], Alter([Deletion("alice")], [Upsertion("alice", 2)]));
        Assert.Equal([("alice", ErrorCode.DuplicateResource)], Alter([], [Upsertion("alice"), Upsertion("alice", 2)]));
        Assert.Equal([("", ErrorCode.UnacceptableCredential)], Alter([Deletion(""), Deletion("")], [Upsertion("")]));
        Assert.Equal([("x", ErrorCode.UnsupportedSaslMechanism)], Alter([Deletion("x", 0), Deletion("x")], []));
    }

    [Fact]
    public void Weak_slow_and_unknown_credentials_are_refused_each_for_its_user() =>
        Assert.Equal(
            [
                ("nobody", ErrorCode.ResourceNotFound),
                ("few", ErrorCode.UnacceptableCredential),
                ("many", ErrorCode.UnacceptableCredential),
                ("odd", ErrorCode.UnsupportedSaslMechanism),
                ("good", ErrorCode.None),
            ],
            Alter(
                [Deletion("nobody")],
                [Upsertion("few", iterations: 4095), Upsertion("many", iterations: 16385), Upsertion("odd", 10), Upsertion("good")]
            )
        );

    [Fact]
    public void Credentials_need_metadata_version_3_5()
    {
        var old = new TestCluster(level: 10);
        Assert.Equal(
            (short)ErrorCode.UnsupportedVersion,
            old.Run(old.Controller.AlterUserScramCredentials(new AlterUserScramCredentialsRequest { Upsertions = [Upsertion("a")] }))
                .Results[0]
                .ErrorCode
        );
    }

    [Fact]
    public void The_stored_credential_is_that_of_the_password_until_it_is_deleted()
    {
        Set("alice");
        ScramCredential stored = cluster.Published.Scram.Find(ScramMechanism.Sha256, "alice")!;
        ScramCredential expected = ScramKeys.CredentialOf(
            ScramMechanism.Sha256,
            ScramKeys.SaltPassword(ScramMechanism.Sha256, "secret", "salt"u8, 4096),
            "salt"u8,
            4096
        );
        Assert.Equal(expected.StoredKey, stored.StoredKey.AsEnumerable());
        Assert.Equal(expected.ServerKey, stored.ServerKey.AsEnumerable());
        Assert.Equal([("alice", ErrorCode.None)], Alter([Deletion("alice")], []));
        Assert.Empty(cluster.Published.Scram.Credentials);
    }

    private void Set(string user) => Assert.Equal([(user, ErrorCode.None)], Alter([], [Upsertion(user)]));

    private (string, ErrorCode)[] Alter(
        AlterUserScramCredentialsRequest.ScramCredentialDeletion[] deletions,
        AlterUserScramCredentialsRequest.ScramCredentialUpsertion[] upsertions
    )
    {
        var request = new AlterUserScramCredentialsRequest { Deletions = [.. deletions], Upsertions = [.. upsertions] };
        return
        [
            .. cluster
                .Run(cluster.Controller.AlterUserScramCredentials(request))
                .Results.Select(static result => (result.User, (ErrorCode)result.ErrorCode)),
        ];
    }

    private static AlterUserScramCredentialsRequest.ScramCredentialDeletion Deletion(string user, sbyte mechanism = 1) =>
        new() { Name = user, Mechanism = mechanism };

    private static AlterUserScramCredentialsRequest.ScramCredentialUpsertion Upsertion(
        string user,
        sbyte mechanism = 1,
        int iterations = 4096
    ) =>
        new()
        {
            Name = user,
            Mechanism = mechanism,
            Iterations = iterations,
            Salt = "salt"u8.ToArray(),
            SaltedPassword = ScramKeys.SaltPassword(ScramMechanism.Sha256, "secret", "salt"u8, 4096),
        };
}
