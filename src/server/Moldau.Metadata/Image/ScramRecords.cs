using Moldau.Protocol.Messages;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Metadata.Image;

/// <summary>Creates the records of SCRAM credentials.</summary>
public static class ScramRecords
{
    /// <summary>Returns the record that sets a credential.</summary>
    /// <param name="user">The name of the user.</param>
    /// <param name="mechanism">Kafka's code of the mechanism.</param>
    /// <param name="credential">The credential.</param>
    public static UserScramCredentialRecord Of(string user, sbyte mechanism, ScramCredential credential) =>
        new()
        {
            Name = user,
            Mechanism = mechanism,
            Salt = [.. credential.Salt],
            StoredKey = [.. credential.StoredKey],
            ServerKey = [.. credential.ServerKey],
            Iterations = credential.Iterations,
        };
}
