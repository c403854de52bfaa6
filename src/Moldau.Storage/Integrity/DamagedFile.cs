namespace Moldau.Storage.Integrity;

/// <summary>Describes damage in a file that is not the segment of a partition, such as an index, a checkpoint or the journal.</summary>
/// <param name="Path">The file.</param>
/// <param name="Problem">What is wrong, in lower case and without a full stop.</param>
/// <param name="IsRepaired">Whether the file is intact again, or no longer needed.</param>
/// <param name="Remedy">What the node has done, or what it or the operator is to do; in the style of <paramref name="Problem"/>.</param>
public sealed record DamagedFile(string Path, string Problem, bool IsRepaired, string Remedy);
