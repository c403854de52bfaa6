using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Security.Sasl;

namespace Moldau.Operations.Permissions;

/// <summary>Sets the password of a SCRAM user. Kafka keeps one for each mechanism, and any that stayed would go on working.</summary>
internal static class UserPassword
{
    /// <summary>The number of iterations of a new credential.</summary>
    public const int DefaultIterations = 4096;

    /// <summary>Returns the credentials that a new password sets: all that the user has, and one for a further mechanism.</summary>
    /// <param name="known">The credentials of all users.</param>
    /// <param name="user">The user.</param>
    /// <param name="mechanism">A mechanism that the user shall have; null for SCRAM-SHA-512 if the user has none.</param>
    /// <param name="iterations">The number of iterations; null to keep that of each credential.</param>
    public static ScramUser[] Plan(IEnumerable<ScramUser> known, string user, string? mechanism, int? iterations)
    {
        List<ScramUser> own = [.. known.Where(each => each.User == user)];
        if (own.Count == 0 || (mechanism is not null && own.All(each => each.Mechanism != mechanism)))
            own.Add(new ScramUser(user, mechanism ?? SaslMechanisms.ScramSha512, DefaultIterations));
        return [.. own.Select(each => each with { Iterations = iterations ?? each.Iterations })];
    }

    /// <summary>Sets the credentials one by one, because Kafka refuses two of one user in a request.</summary>
    /// <exception cref="KafkaException">One was not set. The message says so if others were.</exception>
    public static async Task SetAsync(IClusterAccess cluster, ScramUser[] credentials, string password)
    {
        foreach ((int index, (string user, string mechanism, int iterations)) in credentials.Index())
        {
            try
            {
                await cluster.Admin.ScramUsers.SetAsync(user, password, mechanism, iterations, cluster.Cancellation);
            }
            catch (KafkaException e) when (index > 0)
            {
                throw new KafkaException(
                    e.Code,
                    $"{credentials[0].Mechanism} has the new password, but {mechanism} may not: {e.Message.TrimEnd('.')}. Set it again",
                    e
                );
            }
        }
    }
}
