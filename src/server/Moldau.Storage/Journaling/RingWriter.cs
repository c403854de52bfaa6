using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Journaling;

/// <summary>
/// Writes frames, headers and erasures to the files of the ring. Each asks the <see cref="JournalState"/> where, writes without its lock,
/// and tells it the result. Thread-safe. Blocking.
/// </summary>
internal sealed class RingWriter(LogDirectory directory, JournalState state, JournalVolume? volume)
{
    // Held while headers are written, which happens in the order of their generations. Frames do not wait for it.
    private readonly Lock headersGate = new();
    private Memory<byte> header;

    // What the pointer in the log directory was last given; null while there is none. Used with the lock above.
    private RingProgress? pointed;

    /// <summary>Gets the files in the order of their numbers. Does not block.</summary>
    public JournalFile[] Files
    {
        get
        {
            lock (state.Gate)
                return [.. state.Ring.Files.Select(static each => each.File)];
        }
    }

    /// <summary>Writes a frame durably: to the current file, or to the next if that has no room. One thread at a time.</summary>
    public void Append(JournalFrame frame)
    {
        JournalFrame.PackedFrame packed = frame.Pack();
        JournalFile file;
        lock (state.Gate)
            file = state.Ring.FileFor(frame.Length, directory.UptimeMs);
        lock (file.WriteGate)
            Append(file, packed, JournalFrame.Padded(frame.Length));
    }

    /// <summary>Takes a file whose zeros and name are durable, and makes it a free one.</summary>
    public void Add(JournalFile file, int bytes)
    {
        lock (headersGate)
        {
            lock (state.Gate)
                state.Ring.Add(file, bytes);
            Label();
        }
    }

    /// <summary>Frees the files of the release, whose logs are flushed in place, and ends it. Can be repeated after a shortage.</summary>
    public void EndRelease()
    {
        lock (headersGate)
        {
            lock (state.Gate)
                state.FreeReleasedFiles();
            Label();
            lock (state.Gate)
                state.EndRelease();
        }
    }

    /// <summary>Tells the log directory how far its ring has got, if that is on another volume.</summary>
    public void UpdatePointer()
    {
        if (volume is null)
            return;
        lock (headersGate)
        {
            if (state.HasRing && Progress != pointed)
                WritePointer(volume);
        }
    }

    /// <summary>Erases the last bytes of the frames that earlier generations have left in a file. Returns whether there are more.</summary>
    public bool Erase(JournalFile file, int bytesMax)
    {
        lock (file.WriteGate)
        {
            (int Position, int End) stale;
            lock (state.Gate)
                stale = state.Ring[file].Stale;
            ReadOnlySpan<byte> zeros = JournalFile.Zeros(Math.Min(bytesMax, stale.End - stale.Position));
            if (zeros.IsEmpty)
                return false;
            file.Write(stale.End - zeros.Length, zeros);
            lock (state.Gate)
                state.Ring[file].Erased(zeros.Length);
            return stale.End - zeros.Length > stale.Position;
        }
    }

    /// <summary>Closes the files. They stay for the next start.</summary>
    public void Close() => Array.ForEach(Files, static file => file.Close());

    /// <summary>Deletes the ring, whose entries are no longer needed.</summary>
    public void Delete()
    {
        lock (headersGate)
        {
            Close();
            string[] oldestFirst;
            lock (state.Gate)
            {
                oldestFirst = [.. state.Ring.Files.OrderBy(static each => each.Generation).Select(static each => each.File.Path)];
                state.Ring.Clear();
            }

            pointed = null;
            JournalNames.Delete(directory.Files, directory.Path, volume?.Folder, oldestFirst);
        }
    }

    private RingProgress Progress
    {
        get
        {
            lock (state.Gate)
                return state.Ring.Progress;
        }
    }

    private void WritePointer(JournalVolume apart)
    {
        JournalPointer pointer;
        lock (state.Gate)
            pointer = new JournalPointer(state.Id, state.Ring.Progress, apart.Folder);
        pointer.Write(directory.Files, directory.Path);
        pointed = pointer.Progress;
    }

    private void Append(JournalFile file, JournalFrame.PackedFrame frame, int roomBytes)
    {
        FramePlace place;
        JournalGeneration generation;
        lock (state.Gate)
        {
            place = state.Ring.BeginFrame(frame.Bytes, directory.UptimeMs);
            generation = new JournalGeneration(state.Id, place.Generation);
        }

        bool isDurable = false;
        try
        {
            file.Write(place.Position, frame.Seal(generation, place.Position, place.Number));
            isDurable = true;
        }
        finally
        {
            lock (state.Gate)
                state.Ring.EndFrame(frame.Bytes, roomBytes, isDurable);
        }
    }

    // Gives the next generations to the files that were released or added. Can be repeated after a shortage.
    private void Label()
    {
        // First, so that a ring which has released more than its pointer says proves an older copy of the log directory.
        if (volume is not null && pointed is { } known && known.FirstNeeded < Progress.FirstNeeded)
            WritePointer(volume);
        while (TryLabelNext()) { }

        lock (state.Gate)
        {
            if (state.Ring.Exists || state.Ring.Counted < Limits.JournalFilesMin)
                return;
        }

        if (volume is not null)
        {
            volume.FlushName();
            WritePointer(volume);
            directory.Files.FlushDirectory(directory.Path);
        }

        MarkerFile.ReplayRequired.Write(directory.Files, directory.Path);
        directory.Files.FlushDirectory(directory.Path);
        lock (state.Gate)
            state.Ring.Open();
    }

    // A file is counted only when its header is durable, and gets frames only when it is counted. So a replay notices a missing one.
    private bool TryLabelNext()
    {
        (JournalFile File, long Generation)? next;
        int counted;
        lock (state.Gate)
        {
            next = state.Ring.NextLabel;
            counted = state.Ring.Counted;
        }

        if (next is not var (file, generation))
            return false;
        lock (file.WriteGate)
        {
            WriteHeader(file, generation, Math.Max(counted, Limits.JournalFilesMin));
            if (file.Number == counted && counted >= Limits.JournalFilesMin)
                WriteHeader(Files[0], generation: null, counted + 1);
            lock (state.Gate)
                state.Ring.Labelled();
        }

        return true;
    }

    // Without a generation, the file keeps the one that it has.
    private void WriteHeader(JournalFile file, long? generation, int files)
    {
        if (header.IsEmpty)
            header = DirectFile.Allocate(Limits.BlockBytes);
        lock (file.WriteGate)
        {
            lock (state.Gate)
            {
                RingFile known = state.Ring[file];
                JournalFrame.WriteHeader(header.Span, new JournalGeneration(state.Id, generation ?? known.Generation), known.Size, files);
            }

            file.Write(0, header.Span);
        }
    }
}
