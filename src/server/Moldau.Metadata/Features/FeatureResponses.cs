using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Features;

/// <summary>Creates responses to UpdateFeatures.</summary>
public static class FeatureResponses
{
    /// <summary>Returns the response to a request that changes nothing because one of its features cannot be updated.</summary>
    /// <param name="error">The error of that feature.</param>
    public static UpdateFeaturesResponse Refused(ApiError error) =>
        new()
        {
            ErrorCode = (short)error.Code,
            ErrorMessage = $"The update failed for all features since the following feature had an error: {error.Message}",
        };
}
