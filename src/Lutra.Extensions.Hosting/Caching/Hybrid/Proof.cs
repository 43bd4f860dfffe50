namespace Lutra.Extensions.Hosting.Caching.Hybrid;

/// <summary>That a value was current at a revision, and the stamps of the names whose change would end that.</summary>
/// <param name="Stamps">Those of the whole cache, of the key, and of each tag.</param>
internal readonly record struct Proof(Proof.Stamp[] Stamps, long Revision)
{
    /// <summary>Whether no change has become known since. Takes no lock and allocates nothing.</summary>
    public bool Holds
    {
        get
        {
            foreach (var stamp in Stamps)
            {
                if (stamp.ChangedAt > Revision)
                    return false;
            }

            return true;
        }
    }

    /// <summary>The revision of the latest change of a name. Written under the lock of <see cref="Invalidations"/>.</summary>
    internal sealed class Stamp(long changedAt)
    {
        private long before = changedAt;
        private long latest = changedAt;

        public long ChangedAt => Volatile.Read(ref latest);

        /// <summary>The latest change apart from one.</summary>
        public long ChangedAtExcept(long revision) => latest == revision ? before : latest;

        public void Raise(long revision)
        {
            if (revision != latest)
                before = Math.Max(before, Math.Min(latest, revision));
            Volatile.Write(ref latest, Math.Max(latest, revision));
        }
    }
}
