namespace Moldau.Insight;

/// <summary>Represents the <c>-stray</c> folders of one topic on a broker, which stay until an operator deletes them.</summary>
/// <param name="Topic">The topic in their names.</param>
/// <param name="Largest">The path of the largest folder.</param>
/// <param name="Folders">Their number.</param>
/// <param name="Bytes">Their size.</param>
public sealed record StrayLogs(string Topic, string Largest, int Folders = 0, long Bytes = 0);
