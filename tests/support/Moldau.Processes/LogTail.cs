namespace Moldau.Processes;

/// <summary>Keeps the last lines of a process's output. Thread-safe.</summary>
internal sealed class LogTail
{
    private readonly Lock _lock = new();
    private readonly Queue<string> _lines = new();

    public string Text
    {
        get
        {
            lock (_lock)
                return string.Join('\n', _lines);
        }
    }

    public void Add(string? line)
    {
        if (line == null)
            return;
        lock (_lock)
        {
            if (_lines.Count == Limits.LogTailLines)
                _lines.Dequeue();
            _lines.Enqueue(line);
        }
    }
}
