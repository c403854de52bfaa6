using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Runtime;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>Finds the users and delegation tokens that can log in with SCRAM in the published metadata. Thread-safe.</summary>
/// <param name="metadata">The published metadata.</param>
/// <param name="early">Reads the credentials that this node has stored. Used until metadata is published, which may need the logins of
/// other nodes.</param>
/// <param name="tokens">The secrets of delegation tokens; null if there is no <c>delegation.token.secret.key</c>.</param>
/// <param name="scheduler">Provides the time and random salts.</param>
/// <param name="hasCaughtUp">Returns whether the metadata has everything that was committed before the node started; null: always.</param>
internal sealed class ScramAccountFinder(
    MetadataCache metadata,
    Func<Task<MetadataImage>> early,
    TokenSecrets? tokens,
    IScheduler scheduler,
    Func<bool>? hasCaughtUp = null
)
{
    private const int SaltBytes = 16;

    private volatile MetadataImage? stored;
    private volatile bool areCertain;

    /// <summary>Gets whether <see cref="Find"/> may take a millisecond, to derive the credential of a token.</summary>
    public bool IsSlow => tokens is not null;

    /// <summary>
    /// Gets whether the accounts are those of the cluster. Before that, users may have been removed and passwords changed without this
    /// node's knowledge.
    /// </summary>
    public bool AreCertain => areCertain || (areCertain = IsPublished && hasCaughtUp?.Invoke() != false);

    // The first record of a new cluster only names the leader. The users follow with the metadata version.
    private bool IsPublished => metadata.Image.Features.MetadataVersion is not null;

    /// <summary>Must complete before <see cref="Find"/> is called for a new login.</summary>
    public async ValueTask PrepareAsync() => stored = IsPublished ? null : await early();

    /// <summary>Returns the account of a user, or of a delegation token by its id; null if there is none.</summary>
    public ScramAccount? Find(ScramMechanism mechanism, string name, bool isToken)
    {
        MetadataImage image = IsPublished ? metadata.Image : stored ?? MetadataImage.Empty;
        if (!isToken)
            return image.Scram.Find(mechanism, name) is { } credential ? new ScramAccount(name, credential) : null;
        if (
            tokens is null
            || !image.DelegationTokens.Tokens.TryGetValue(name, out DelegationToken? token)
            || token.ExpirationTimestamp < scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds()
        )
            return null;
        byte[] salt = RandomIds.Bytes(scheduler, SaltBytes);
        string owner = token.Owner[(token.Owner.IndexOf(':', StringComparison.Ordinal) + 1)..];
        return new ScramAccount(owner, tokens.CredentialOf(mechanism, name, salt)) { ExpiresAtMs = token.ExpirationTimestamp };
    }
}
