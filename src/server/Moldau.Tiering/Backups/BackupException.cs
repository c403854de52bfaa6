namespace Moldau.Tiering.Backups;

/// <summary>The exception for a backup that cannot be read, continued or restored. Its message says why, and what to do.</summary>
public sealed class BackupException(string message, Exception? inner = null) : Exception(message, inner);
