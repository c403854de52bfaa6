using System.Collections.Immutable;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Metadata.Image;

/// <summary>
/// Represents a delegation token without its secret, which every node derives (KIP-48). Timestamps are in milliseconds since the Unix
/// epoch.
/// </summary>
public sealed record DelegationToken(
    string TokenId,
    string Owner,
    string Requester,
    ImmutableArray<string> Renewers,
    long IssueTimestamp,
    long MaxTimestamp,
    long ExpirationTimestamp
)
{
    /// <summary>Returns whether a principal may renew the token: its owner and its renewers.</summary>
    public bool MayBeRenewedBy(Principal principal) =>
        principal.ToString() is var name && (Owner == name || Renewers.Contains(name, StringComparer.Ordinal));

    /// <summary>Returns whether a principal owns, has requested or may renew the token.</summary>
    public bool IsOf(Principal principal) => Requester == principal.ToString() || MayBeRenewedBy(principal);

    /// <summary>Returns the record of the token.</summary>
    internal DelegationTokenRecord ToRecord() =>
        new()
        {
            Owner = Owner,
            Requester = Requester,
            Renewers = [.. Renewers],
            IssueTimestamp = IssueTimestamp,
            MaxTimestamp = MaxTimestamp,
            ExpirationTimestamp = ExpirationTimestamp,
            TokenId = TokenId,
        };
}

/// <summary>Represents the delegation tokens. Immutable.</summary>
public sealed record DelegationTokensImage
{
    /// <summary>An image without tokens.</summary>
    public static readonly DelegationTokensImage Empty = new();

    /// <summary>Gets the tokens by id.</summary>
    public ImmutableSortedDictionary<string, DelegationToken> Tokens { get; init; } =
        ImmutableSortedDictionary.Create<string, DelegationToken>(StringComparer.Ordinal);

    internal DelegationTokensImage Replay(DelegationTokenRecord r) =>
        this with
        {
            Tokens = Tokens.SetItem(
                r.TokenId,
                new DelegationToken(
                    r.TokenId,
                    r.Owner,
                    r.Requester,
                    [.. r.Renewers],
                    r.IssueTimestamp,
                    r.MaxTimestamp,
                    r.ExpirationTimestamp
                )
            ),
        };

    internal DelegationTokensImage Replay(RemoveDelegationTokenRecord record) => this with { Tokens = Tokens.Remove(record.TokenId) };
}
