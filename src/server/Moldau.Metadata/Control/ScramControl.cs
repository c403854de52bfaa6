using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Metadata.Control;

/// <summary>Sets and removes SCRAM credentials (KIP-554).</summary>
internal sealed class ScramControl(ControllerState state)
{
    private static readonly ApiError Twice =
            new(ErrorCode.DuplicateResource, "A user credential cannot be altered twice in the same request"),
        TooOld = new(ErrorCode.UnsupportedVersion, "The current metadata.version does not support SCRAM"),
        NoName = new(ErrorCode.UnacceptableCredential, "Username must not be empty"),
        NoMechanism = new(ErrorCode.UnsupportedSaslMechanism, "Unknown SCRAM mechanism"),
        TooFew = new(ErrorCode.UnacceptableCredential, "Too few iterations"),
        TooMany = new(ErrorCode.UnacceptableCredential, "Too many iterations"),
        NotFound = new(ErrorCode.ResourceNotFound, "Attempt to delete a user credential that does not exist");

    /// <summary>
    /// Handles AlterUserScramCredentials (key 51). As in Kafka, a request may alter one credential of each user only, and has one result
    /// for each user.
    /// </summary>
    /// <remarks>
    /// Errors for each user: DUPLICATE_RESOURCE, UNSUPPORTED_VERSION, UNACCEPTABLE_CREDENTIAL, UNSUPPORTED_SASL_MECHANISM,
    /// RESOURCE_NOT_FOUND.
    /// </remarks>
    internal ControllerResult<AlterUserScramCredentialsResponse> Alter(AlterUserScramCredentialsRequest request)
    {
        var outcomes = new OrderedDictionary<string, (ApiError Error, IMessage? Record)>(StringComparer.Ordinal);
        foreach (AlterUserScramCredentialsRequest.ScramCredentialDeletion deletion in request.Deletions)
            Add(deletion.Name, () => Delete(deletion));
        foreach (AlterUserScramCredentialsRequest.ScramCredentialUpsertion upsertion in request.Upsertions)
            Add(upsertion.Name, () => Set(upsertion));

        var response = new AlterUserScramCredentialsResponse();
        foreach ((string user, (ApiError error, _)) in outcomes)
        {
            AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult result = response.Results.Add();
            (result.User, result.ErrorCode, result.ErrorMessage) = (user, (short)error.Code, error.Message);
        }

        MetadataRecord[] records =
        [
            .. outcomes
                .Values.Where(static outcome => !outcome.Error.IsFailure)
                .Select(static outcome => new MetadataRecord(outcome.Record!, 0)),
        ];
        return new ControllerResult<AlterUserScramCredentialsResponse>(records, response, true);

        void Add(string user, Func<(ApiError Error, IMessage? Record)> alter)
        {
            if (!outcomes.TryGetValue(user, out (ApiError Error, IMessage? Record) before))
                outcomes[user] = state.MetadataVersion.SupportsScram ? alter() : (TooOld, null);
            else if (!before.Error.IsFailure)
                outcomes[user] = (Twice, null);
        }
    }

    private (ApiError Error, IMessage? Record) Delete(AlterUserScramCredentialsRequest.ScramCredentialDeletion deletion)
    {
        if (Check(deletion.Name, deletion.Mechanism, out ScramMechanism? mechanism) is { IsFailure: true } error)
            return (error, null);
        if (state.Image.Scram.Find(mechanism!, deletion.Name) is null)
            return (NotFound, null);
        return (ApiError.None, new RemoveUserScramCredentialRecord { Name = deletion.Name, Mechanism = deletion.Mechanism });
    }

    private static (ApiError Error, IMessage? Record) Set(AlterUserScramCredentialsRequest.ScramCredentialUpsertion upsertion)
    {
        if (Check(upsertion.Name, upsertion.Mechanism, out ScramMechanism? mechanism) is { IsFailure: true } error)
            return (error, null);
        if (upsertion.Iterations < ScramMechanism.IterationsMin)
            return (TooFew, null);
        if (upsertion.Iterations > ScramMechanism.IterationsMax)
            return (TooMany, null);
        return (
            ApiError.None,
            ScramRecords.Of(
                upsertion.Name,
                upsertion.Mechanism,
                ScramKeys.CredentialOf(mechanism!, upsertion.SaltedPassword, upsertion.Salt, upsertion.Iterations)
            )
        );
    }

    private static ApiError Check(string user, sbyte type, out ScramMechanism? mechanism)
    {
        mechanism = ScramMechanism.Find(type);
        return user.Length == 0 ? NoName
            : mechanism is null ? NoMechanism
            : ApiError.None;
    }
}
