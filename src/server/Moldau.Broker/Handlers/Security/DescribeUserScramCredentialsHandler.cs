using System.Security.Cryptography;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Handlers;

/// <summary>
/// DescribeUserScramCredentials (key 50, v0): returns the mechanisms and iteration counts of SCRAM users (KIP-554). No users or null select
/// all.
/// </summary>
/// <remarks>Errors for each user: RESOURCE_NOT_FOUND, DUPLICATE_RESOURCE.</remarks>
internal sealed class DescribeUserScramCredentialsHandler(MetadataCache metadata)
    : ApiHandler<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(
        ApiKey.DescribeUserScramCredentials,
        0,
        0,
        ListenerKind.Both
    )
{
    protected internal override ValueTask HandleAsync(Context context)
    {
        ScramImage image = metadata.Image.Scram;
        bool withIds = context.Request.IncludeIds;
        IEnumerable<string> users = context.Request.Users is { Count: > 0 } asked
            ? asked.Select(static each => each.Name)
            : image.Credentials.Keys.Select(static key => key.User).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        foreach (IGrouping<string, string> user in users.GroupBy(static name => name, StringComparer.Ordinal))
            Add(context.Response, user.Key, user.Count() > 1, withIds, image);
        return ValueTask.CompletedTask;
    }

    private static void Add(DescribeUserScramCredentialsResponse response, string user, bool isRepeated, bool withIds, ScramImage image)
    {
        DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult result = response.Results.Add();
        result.User = user;
        if (isRepeated)
        {
            result.ErrorCode = (short)ErrorCode.DuplicateResource;
            result.ErrorMessage = $"Cannot describe SCRAM credentials for the same user twice in a single request: {user}";
            return;
        }

        foreach (ScramMechanism mechanism in (ReadOnlySpan<ScramMechanism>)[ScramMechanism.Sha256, ScramMechanism.Sha512])
        {
            if (image.Find(mechanism, user) is not { } credential)
                continue;
            DescribeUserScramCredentialsResponse.CredentialInfo info = result.CredentialInfos.Add();
            (info.Mechanism, info.Iterations) = (mechanism.Type, credential.Iterations);
            // Clients choose a new salt for each password. It is no secret: a login begins with it.
            if (withIds)
                info.Id = SHA256.HashData(credential.Salt.AsSpan());
        }

        if (result.CredentialInfos.Count > 0)
            return;
        result.ErrorCode = (short)ErrorCode.ResourceNotFound;
        result.ErrorMessage = $"Attempt to describe a user credential that does not exist: {user}";
    }
}
