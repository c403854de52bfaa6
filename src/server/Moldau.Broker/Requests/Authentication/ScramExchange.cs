using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>
/// Represents a login with SCRAM. Remembers the credential, so that it can be checked again if this node had not caught up with the
/// metadata.
/// </summary>
internal sealed class ScramExchange(ScramAccountFinder accounts, ScramMechanism mechanism, string nonce) : ISaslServer
{
    private (string Name, bool IsToken, ScramCredential Credential)? used;

    /// <summary>Gets whether the credential comes from metadata that has everything that was committed before the node started.</summary>
    public bool IsCertain { get; private set; }

    /// <summary>Gets whether the node has caught up with the metadata.</summary>
    public bool CanCheck => accounts.AreCertain;

    private ScramServer Server => field ??= new ScramServer(mechanism, Find, nonce);

    public SaslReply Evaluate(ReadOnlySpan<byte> token) => Server.Evaluate(token);

    /// <summary>Returns whether the client could log in again with the same credential.</summary>
    public bool IsStillValid() =>
        used is var (name, isToken, credential)
        && accounts.Find(mechanism, name, isToken) is { } now
        // The credential of a token is derived from its secret, with another salt each time.
        && (isToken || now.Credential.StoredKey.AsSpan().SequenceEqual(credential.StoredKey.AsSpan()));

    private ScramAccount? Find(string name, bool isToken)
    {
        IsCertain = accounts.AreCertain;
        ScramAccount? account = accounts.Find(mechanism, name, isToken);
        used = account is null ? null : (name, isToken, account.Credential);
        return account;
    }
}
