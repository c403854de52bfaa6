using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Commands.Security;

/// <summary>Finds the secret of a token, by which requests name it, so that nobody has to type it.</summary>
internal static class TokenSecretFinder
{
    /// <exception cref="KafkaException">There is no such token, or the user may not see it.</exception>
    public static async Task<string> FindAsync(Session session, string id)
    {
        IReadOnlyList<DelegationToken> tokens = await session.Admin.DelegationTokens.ListAsync(session.Cancellation);
        return tokens.FirstOrDefault(token => token.Id == id)?.Secret
            ?? throw new KafkaException(
                ErrorCode.DelegationTokenNotFound,
                $"token {id}: {ErrorCode.DelegationTokenNotFound.KafkaName()} (that of another user needs DescribeTokens on its owner)"
            );
    }
}
