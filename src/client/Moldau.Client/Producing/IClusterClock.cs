namespace Moldau.Client.Producing;

/// <summary>
/// Marks a <see cref="TimeProvider"/> that is the clock of a test's brokers. Records get their timestamps from it: by the system's clock they
/// would be as old as the test has advanced the time, and retention would delete them.
/// </summary>
internal interface IClusterClock;
