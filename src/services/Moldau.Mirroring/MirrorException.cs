using Moldau.Client;
using Moldau.Protocol;

namespace Moldau.Mirroring;

/// <summary>Represents the refusal of a request about a mirror. The message says what to do.</summary>
internal sealed class MirrorException(ErrorCode code, string message) : KafkaException(code, message)
{
    /// <summary>Returns the exception for a definition or an order that is wrong, or does not fit the state of the mirror.</summary>
    public static MirrorException Invalid(string message) => new(ErrorCode.InvalidRequest, message);

    /// <summary>Returns the exception for a name that no mirror has.</summary>
    public static MirrorException NotFound(string name) =>
        new(ErrorCode.ResourceNotFound, $"there is no mirror '{name}'; 'moldau mirror list' shows all");
}
