namespace Moldau.Client.Sharing;

/// <summary>Defines how a share consumer acknowledges records (<c>share.acknowledgement.mode</c>).</summary>
public enum AcknowledgementMode
{
    /// <summary>
    /// A record is accepted when the caller continues: in the loop of <see cref="ShareConsumer.ReadAsync"/> with the next record, otherwise
    /// with the next poll or commit. A record that the caller has acknowledged itself keeps that acknowledgement.
    /// </summary>
    Implicit,

    /// <summary>The caller acknowledges every record.</summary>
    Explicit,
}
