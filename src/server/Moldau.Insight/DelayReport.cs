namespace Moldau.Insight;

/// <summary>Represents how long the process of a broker has lately paused, or how long the flushes of a log directory took.</summary>
/// <param name="Directory">The path of the log directory; null for the process.</param>
/// <param name="MedianMs">The median of the last ten samples; null if there are too few.</param>
/// <param name="IsDemoted">Whether the controller has demoted the process or directory.</param>
public sealed record DelayReport(string? Directory = null, int? MedianMs = null, bool IsDemoted = false);
