namespace Moldau.Coordinators.Groups.Assignment;

/// <summary>Completes a draft whose members subscribe to different topics, so that their loads differ as little as possible.</summary>
internal static class MixedSubscriptions
{
    /// <summary>
    /// Bounds the time for subscriptions that overlap in long chains, along which partitions move by one member in each pass. Two passes are
    /// enough for most groups.
    /// </summary>
    private const int MaxPasses = 16;

    public static void Distribute(AssignmentDraft draft)
    {
        // Topics with few choices come first.
        DraftTopic[] topics =
        [
            .. draft
                .Topics.OrderByDescending(topic => (double)topic.Owners.Length / topic.Subscribers.Count)
                .ThenBy(topic => topic.Subscribers.Count)
                .ThenBy(topic => topic.Id),
        ];
        foreach (DraftTopic topic in topics)
            AssignFree(draft, topic);
        bool hasMoved = true;
        for (int pass = 0; pass < MaxPasses && hasMoved; pass++)
        {
            hasMoved = false;
            foreach (DraftTopic topic in topics)
                hasMoved |= Balance(draft, topic);
        }
    }

    private static void AssignFree(AssignmentDraft draft, DraftTopic topic)
    {
        if (!topic.Owners.Contains(DraftTopic.NoOwner))
            return;
        PriorityQueue<int, (int, int)> takers = LeastLoaded(draft, topic);
        for (int partition = 0; partition < topic.Owners.Length; partition++)
        {
            if (topic.Owners[partition] != DraftTopic.NoOwner)
                continue;
            int taker = takers.Dequeue();
            draft.Move(topic, partition, taker);
            takers.Enqueue(taker, (draft.Loads[taker], taker));
        }
    }

    /// <summary>Moves partitions from the members with the most partitions to those with the fewest. Returns whether any moved.</summary>
    private static bool Balance(AssignmentDraft draft, DraftTopic topic)
    {
        if (IsBalanced(draft, topic))
            return false;

        var owned = new Dictionary<int, Stack<int>>();
        for (int partition = 0; partition < topic.Owners.Length; partition++)
        {
            if (!owned.TryGetValue(topic.Owners[partition], out Stack<int>? partitions))
                owned.Add(topic.Owners[partition], partitions = []);
            partitions.Push(partition);
        }

        // A member that has given a partition stays in the queue of takers with its former load, and the other way round. It never comes
        // first there before the loop ends: it gives only while others have at least two partitions less.
        PriorityQueue<int, (int, int)> takers = LeastLoaded(draft, topic);
        var givers = new PriorityQueue<int, (int, int)>(owned.Keys.Select(member => (member, (-draft.Loads[member], -member))));
        bool hasMoved = false;
        while (givers.TryDequeue(out int giver, out _) && draft.Loads[giver] - draft.Loads[takers.Peek()] > 1)
        {
            int taker = takers.Dequeue();
            draft.Move(topic, owned[giver].Pop(), taker);
            takers.Enqueue(taker, (draft.Loads[taker], taker));
            if (owned[giver].Count > 0)
                givers.Enqueue(giver, (-draft.Loads[giver], -giver));
            hasMoved = true;
        }

        return hasMoved;
    }

    private static bool IsBalanced(AssignmentDraft draft, DraftTopic topic)
    {
        int least = int.MaxValue;
        int most = 0;
        foreach (int member in topic.Subscribers)
        {
            least = Math.Min(least, draft.Loads[member]);
            most = Math.Max(most, draft.Loads[member]);
        }

        return most - least <= 1;
    }

    private static PriorityQueue<int, (int Load, int Member)> LeastLoaded(AssignmentDraft draft, DraftTopic topic) =>
        new(topic.Subscribers.Select(member => (member, (draft.Loads[member], member))));
}
