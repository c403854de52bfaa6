namespace Moldau.Insight;

/// <summary>Represents the requests of a client: as totals, or per second.</summary>
public record struct RequestFlow
{
    /// <summary>Gets or sets the requests of all APIs.</summary>
    public double Requests { get; set; }

    /// <summary>Gets or sets the Produce requests.</summary>
    public double ProduceRequests { get; set; }

    /// <summary>Gets or sets the connections that were opened.</summary>
    public double Connects { get; set; }

    /// <summary>Gets or sets the responses that contained an error.</summary>
    public double Errors { get; set; }

    /// <summary>Gets or sets the milliseconds for which quotas have made connections pause.</summary>
    public double ThrottleMs { get; set; }

    /// <summary>Returns the sum with a multiple of another flow.</summary>
    public readonly RequestFlow Plus(in RequestFlow other, double factor = 1) =>
        new()
        {
            Requests = Requests + (other.Requests * factor),
            ProduceRequests = ProduceRequests + (other.ProduceRequests * factor),
            Connects = Connects + (other.Connects * factor),
            Errors = Errors + (other.Errors * factor),
            ThrottleMs = ThrottleMs + (other.ThrottleMs * factor),
        };

    /// <inheritdoc cref="RecordFlow.RateSince"/>
    public readonly RequestFlow RateSince(in RequestFlow earlier, double seconds)
    {
        RequestFlow added = Plus(earlier, -1);
        bool isReset = added.Requests < 0 || added.ProduceRequests < 0 || added.Connects < 0 || added.Errors < 0 || added.ThrottleMs < 0;
        return default(RequestFlow).Plus(isReset ? this : added, 1 / seconds);
    }
}
