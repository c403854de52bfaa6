using Moldau.Client;
using Moldau.Operations;
using Moldau.Operations.DeadLetters;

namespace Moldau.Web.Records;

/// <summary>Represents whether a dead letter was sent back.</summary>
/// <param name="SentAtMs">When it was; null if it was not, or if that is unknown.</param>
/// <param name="Obstacle">Why it is unknown; null if it is known.</param>
internal sealed record RedriveState(long? SentAtMs = null, string? Obstacle = null)
{
    /// <summary>Reads the receipts, but only for a record that can be sent back.</summary>
    public static async Task<RedriveState> FindAsync(IClusterAccess cluster, DeadLetter letter)
    {
        try
        {
            return new(letter.Refusal is null ? await RedriveReceipts.FindAsync(cluster, letter.Record) : null);
        }
        catch (KafkaException e)
        {
            return new(Obstacle: e.Message);
        }
    }
}
