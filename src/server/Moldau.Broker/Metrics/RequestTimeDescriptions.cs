namespace Moldau.Broker.Metrics;

/// <summary>Describes the times of a request, for the meter and for Prometheus.</summary>
internal static class RequestTimeDescriptions
{
    /// <summary>Gets the times in the order of <see cref="RequestMeasure"/>.</summary>
    public static IReadOnlyList<(RequestMeasure Measure, string Description)> All { get; } =
    [
        (RequestMeasure.TotalTimeMs, "Time from the arrival of a request until its response has been sent."),
        (RequestMeasure.RequestQueueTimeMs, "Time that a request waited for a socket thread, and for earlier ones of its connection."),
        (RequestMeasure.LocalTimeMs, "Time that a request was handled before it waited for anything."),
        (
            RequestMeasure.RemoteTimeMs,
            "Time that a request waited: for a flush, for followers, for records, for other members of a group, for the controller."
        ),
        (RequestMeasure.ThrottleTimeMs, "Time for which a quota mutes the connection after a request."),
        (RequestMeasure.ResponseQueueTimeMs, "Time that a response waited for those before it."),
        (RequestMeasure.ResponseSendTimeMs, "Time until the operating system had taken a response."),
    ];
}
