namespace Moldau.Broker.Recovery.Refills;

/// <summary>Reads the records of a partition while it is restored, and adds some at its end. Used by one thread at a time.</summary>
internal interface ILogSupplement
{
    /// <summary>Takes the next record that has a key, whether its transaction was committed or not.</summary>
    void Read(byte[] key, byte[]? value);

    /// <summary>Returns the records to add.</summary>
    IEnumerable<(byte[] Key, byte[]? Value)> Complete();
}
