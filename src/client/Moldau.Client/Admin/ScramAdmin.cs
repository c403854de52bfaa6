using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Client.Admin;

/// <summary>Represents the SCRAM credential of a user for one mechanism, without its secrets.</summary>
/// <param name="User">The name of the user.</param>
/// <param name="Mechanism">The SASL mechanism.</param>
/// <param name="Iterations">The number of iterations with which the password is salted.</param>
public sealed record ScramUser(string User, string Mechanism, int Iterations);

/// <summary>Manages the users that log in with SCRAM (KIP-554). See <see cref="AdminClient"/>.</summary>
public sealed class ScramAdmin
{
    private const int SaltBytes = 20;

    private readonly Cluster cluster;
    private readonly AdminRequests requests;

    internal ScramAdmin(Cluster cluster, AdminRequests requests) => (this.cluster, this.requests) = (cluster, requests);

    /// <summary>Returns all users, with one item for each mechanism (DescribeUserScramCredentials).</summary>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public async Task<IReadOnlyList<ScramUser>> ListAsync(CancellationToken cancellation = default)
    {
        DescribeUserScramCredentialsResponse response = await requests.AnyAsync(
            "users",
            ApiKey.DescribeUserScramCredentials,
            static _ => new DescribeUserScramCredentialsRequest { Users = null },
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        if (response.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)response.ErrorCode, "users", response.ErrorMessage);
        return
        [
            .. response.Results.SelectMany(static user =>
                user.CredentialInfos.Select(info => new ScramUser(
                    user.User,
                    ScramMechanism.Find(info.Mechanism)?.Name ?? $"{info.Mechanism}",
                    info.Iterations
                ))
            ),
        ];
    }

    /// <summary>Creates a user or changes the password. The password itself is not sent.</summary>
    /// <param name="user">The name of the user.</param>
    /// <param name="password">The password.</param>
    /// <param name="mechanism"><c>SCRAM-SHA-256</c> or <c>SCRAM-SHA-512</c>.</param>
    /// <param name="iterations">The number of iterations, from 4096 to 16384.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="ArgumentException">The mechanism is unknown.</exception>
    /// <exception cref="KafkaException">The call has failed.</exception>
    public Task SetAsync(
        string user,
        string password,
        string mechanism = "SCRAM-SHA-512",
        int iterations = 4096,
        CancellationToken cancellation = default
    )
    {
        ScramMechanism scram = Find(mechanism);
        byte[] salt = new byte[SaltBytes];
        cluster.Scheduler.FillRandom(salt);
        return AlterAsync(
            user,
            new AlterUserScramCredentialsRequest
            {
                Upsertions =
                [
                    new()
                    {
                        Name = user,
                        Mechanism = scram.Type,
                        Iterations = iterations,
                        Salt = salt,
                        // The broker refuses other numbers. Computing them could take hours.
                        SaltedPassword = iterations is >= ScramMechanism.IterationsMin and <= ScramMechanism.IterationsMax
                            ? ScramKeys.SaltPassword(scram, password, salt, iterations)
                            : salt,
                    },
                ],
            },
            cancellation
        );
    }

    /// <summary>Deletes the credential of a user for a mechanism.</summary>
    /// <exception cref="ArgumentException">The mechanism is unknown.</exception>
    /// <exception cref="KafkaException">The call has failed; with <see cref="ErrorCode.ResourceNotFound"/> if there is no such
    /// credential.</exception>
    public Task DeleteAsync(string user, string mechanism, CancellationToken cancellation = default) =>
        AlterAsync(
            user,
            new AlterUserScramCredentialsRequest { Deletions = [new() { Name = user, Mechanism = Find(mechanism).Type }] },
            cancellation
        );

    private static ScramMechanism Find(string mechanism) =>
        ScramMechanism.Find(mechanism)
        ?? throw new ArgumentException($"{mechanism} is not {ScramMechanism.Sha256} or {ScramMechanism.Sha512}", nameof(mechanism));

    private async Task AlterAsync(string user, AlterUserScramCredentialsRequest request, CancellationToken cancellation)
    {
        AlterUserScramCredentialsResponse response = await requests.AnyAsync(
            $"user {user}",
            ApiKey.AlterUserScramCredentials,
            _ => request,
            static response => response.Results is [var only] ? AdminRequests.Retriable(only.ErrorCode) : ErrorCode.None,
            cancellation
        );
        foreach (AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult result in response.Results)
            if (result.ErrorCode != 0)
                throw KafkaException.Of((ErrorCode)result.ErrorCode, $"user {user}", result.ErrorMessage);
    }
}
