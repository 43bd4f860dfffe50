/*
 * Raft with the two rules of docs/design/decisions/one-round-trip.md, for Spin. See ./run for the sizes.
 *
 * The network is not a queue. What the leader of a term has appended or offered stays in that term's variables, and a follower in that
 * term may act on it at any later time, or never. So may the leader on an acknowledgement. This covers loss, delay and duplication.
 * An election is one step. Node 0 begins as the leader of term 1, with an empty log that counts as committed.
 *
 * WITHOUT names a condition to leave out, which must yield a counterexample.
 */
#define LEADERS_DISK      1 /* The leader offers only what is on its disk. */
#define FOLLOWERS_DISK    2 /* A follower commits only what is on its disk. */
#define FIRST_COMMIT      3 /* A leader offers nothing before the first commit of its term. */
#define OFFER_QUORUM      4 /* Only partners get offers. */
#define READ_QUORUM       5 /* Only a partner's request replaces the round. */
#define READ_TERM         6 /* The request is of the leader's term. */
#define READ_FIRST_COMMIT 7 /* A leader answers no read before the first commit of its term. */
#define READ_OFFERS       8 /* A read index includes the offers. */
#define BOTH_HALVES       9 /* In a joint configuration a partner forms a majority of both halves. */
#define REPORTED_DISK    10 /* A round ignores an offer only if the follower does not have it on disk. */
#define NEEDS(condition, holds) (WITHOUT == condition || (holds))

/* Sets of nodes are bit masks. A configuration is 0 (OLD), 1 (joint) or 2 (NEW); a node that is in neither is a learner. */
#define HAS(set, n) (((set) >> (n)) & 1)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4))
#define MAJORITY(set, voters) (2 * SIZE((set) & (voters)) > SIZE(voters))
#define QUORUM(set, c) ((c == 2 || MAJORITY(set, OLD)) && (c == 0 || MAJORITY(set, NEW)))
#define PAIR(l, f) ((1 << (l)) | (1 << (f)))
#define PARTNER(l, f) (QUORUM(PAIR(l, f), CONFIG(l)) || (WITHOUT == BOTH_HALVES && CONFIG(l) == 1 && MAJORITY(PAIR(l, f), NEW)))
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* An entry is 4 * term + the configuration in force after it. Position 0 of each log is the initial state. */
typedef Log { byte at[LENGTH + 1]; byte last }
typedef PerNode { byte node[NODES] }

#define LAST(n) log[n].at[log[n].last]
#define CONFIG(n) (LAST(n) % 4)
#define RANK(n) (LAST(n) / 4 * 8 + log[n].last)
#define LEADS(n) (leader[term[n]] == n + 1)
#define COMMITTED_IN_TERM(n) (log[n].at[commit[n]] / 4 == term[n])
#define MATCHES(n, k) (k <= log[n].last && k <= sent[term[n]].last && log[n].at[k] == sent[term[n]].at[k])

byte term[NODES];
Log log[NODES];
Log disk[NODES];            /* what a power cut leaves, which includes entries that were replaced only in memory */
byte durable[NODES];
byte commit[NODES];         /* of a leader */

byte leader[TERMS + 1];     /* 1 + the node that still leads this term */
Log sent[TERMS + 1];
PerNode offer[TERMS + 1];
PerNode matched[TERMS + 1];

Log chosen;                 /* all that any node has committed */

/* One read. It must see `needed`, and `askedIn` is the term of the reader's request. */
byte reader = NODES, needed, askedIn;

hidden byte k, set, pos;
byte a, b, voters;          /* the arguments of the next step */

inline committed(n, upTo) {
    for (k : 1 .. upTo) {
        assert(k > chosen.last || chosen.at[k] == log[n].at[k]);
        chosen.at[k] = log[n].at[k]
    }
    chosen.last = MAX(chosen.last, upTo)
}

inline append(n, configuration) {
    log[n].at[log[n].last + 1] = 4 * term[n] + configuration;
    log[n].last++;
    durable[n] = (SLOW_DISKS -> durable[n] : log[n].last);
    for (k : 0 .. LENGTH) { sent[term[n]].at[k] = log[n].at[k] }
    sent[term[n]].last = log[n].last
}

inline stepDown(n) {
    if
    :: LEADS(n) ->
        leader[term[n]] = 0;
        commit[n] = 0;
        for (k : 0 .. NODES - 1) { matched[term[n]].node[k] = 0 }
    :: else
    fi
}

inline truncate(n, upTo) {
    log[n].last = upTo;
    durable[n] = MIN(durable[n], log[n].last);
    for (k : log[n].last + 1 .. LENGTH) { log[n].at[k] = 0 }
}

inline enter(n, t) { stepDown(n); term[n] = t }

/* a is elected by `voters`, whose votes may reach the disk before their entries. Its first entry is an ordinary append. */
inline elect() {
    pos = term[a] + 1;
    set = 0;
    for (k : 0 .. NODES - 1) { set = set | ((term[k] < pos && RANK(k) <= RANK(a)) << k) }
    if
    :: pos <= TERMS && HAS(voters, a) && (voters & set) == voters && QUORUM(voters, CONFIG(a)) ->
        for (b : 0 .. NODES - 1) { if :: HAS(voters, b) -> enter(b, pos) :: else fi }
        leader[pos] = a + 1
    :: else
    fi
}

/* a takes the next entry of the leader of its term, and drops what conflicts with it. */
inline replicate() {
    pos = 1;
    do
    :: pos <= LENGTH && MATCHES(a, pos) -> pos++
    :: else -> break
    od;
    if
    :: pos <= sent[term[a]].last && !LEADS(a) ->
        truncate(a, pos - 1);
        log[a].at[pos] = sent[term[a]].at[pos];
        log[a].last = pos;
        durable[a] = (SLOW_DISKS -> durable[a] : pos)
    :: else
    fi
}

/* The next entry of a reaches its disk. */
inline store() {
    durable[a]++;
    for (k : 1 .. LENGTH) { disk[a].at[k] = (k <= durable[a] -> log[a].at[k] : 0) }
    disk[a].last = durable[a]
}

inline reload() {
    for (k : 1 .. LENGTH) { log[a].at[k] = disk[a].at[k] }
    log[a].last = disk[a].last;
    durable[a] = disk[a].last
}

inline acknowledge() {
    if
    :: !LEADS(a) && leader[term[a]] != 0 && MATCHES(a, durable[a]) -> matched[term[a]].node[a] = durable[a]
    :: else
    fi
}

/* Leader a commits up to b, and forgets the offers below. */
inline advanceCommit() {
    set = (durable[a] >= b) << a;
    for (k : 0 .. NODES - 1) { set = set | ((matched[term[a]].node[k] >= b) << k) }
    if
    :: b > commit[a] && QUORUM(set, CONFIG(a)) && log[a].at[b] / 4 == term[a] ->
        commit[a] = b;
        committed(a, b);
        for (k : 0 .. NODES - 1) { offer[term[a]].node[k] = (offer[term[a]].node[k] > b -> offer[term[a]].node[k] : 0) }
    :: else
    fi
}

/* Leader a answers the read at once, and by a round that the nodes still in its term confirm. */
inline answer() {
    pos = commit[a];
    for (k : 0 .. NODES - 1) { pos = (WITHOUT == READ_OFFERS -> pos : MAX(pos, offer[term[a]].node[k])) }
    if
    :: reader != a && NEEDS(READ_TERM, askedIn == term[a]) && NEEDS(READ_QUORUM, PARTNER(a, reader)) -> assert(pos >= needed)
    :: else
    fi;

    set = 0;
    pos = commit[a];
    for (k : 0 .. NODES - 1) {
        set = set | ((term[k] == term[a]) << k);
        if
        :: term[k] == term[a] && (WITHOUT == REPORTED_DISK || durable[k] <= commit[a])
        :: else -> pos = MAX(pos, offer[term[a]].node[k])
        fi
    }
    assert(!QUORUM(set, CONFIG(a)) || pos >= needed)
}

active proctype cluster() {
    d_step {
        for (k : 0 .. NODES - 1) { term[k] = 1; log[k].at[0] = 4 }
        leader[1] = 1
    }
end:
    do
    :: atomic {
        select (a : 0 .. NODES - 1);
        if
        :: LEADS(a) && log[a].last < LENGTH -> d_step { append(a, CONFIG(a)) }
        :: LEADS(a) && log[a].last < LENGTH && OLD != NEW && CONFIG(a) < 2 && COMMITTED_IN_TERM(a) &&
            log[a].at[commit[a]] % 4 == CONFIG(a) -> d_step { append(a, CONFIG(a) + 1) }
        :: LEADS(a) && commit[a] < log[a].last -> select (b : 1 .. LENGTH); skip; d_step { advanceCommit(); skip }
        :: LEADS(a) && reader < NODES && NEEDS(READ_FIRST_COMMIT, COMMITTED_IN_TERM(a)) -> d_step { answer() }
        :: LEADS(a) && NEEDS(FIRST_COMMIT, COMMITTED_IN_TERM(a)) ->
            select (b : 0 .. NODES - 1); skip;
            d_step {
                pos = (WITHOUT == LEADERS_DISK -> log[a].last : durable[a]);
                if
                :: b != a && pos > commit[a] && NEEDS(OFFER_QUORUM, PARTNER(a, b)) -> offer[term[a]].node[b] = pos
                :: else
                fi
            }
        :: !LEADS(a) -> d_step { replicate(); acknowledge() }
        :: offer[term[a]].node[a] > 0 -> d_step {
                pos = MIN(offer[term[a]].node[a], (WITHOUT == FOLLOWERS_DISK -> log[a].last : durable[a]));
                if
                :: MATCHES(a, pos) -> committed(a, pos)
                :: else
                fi
            }
        :: durable[a] < log[a].last -> d_step { store(); acknowledge() }
        :: durable[a] < log[a].last -> d_step { stepDown(a); reload() } /* a power cut */
        :: term[a] < TERMS -> d_step { enter(a, term[a] + 1) }
        :: term[a] < TERMS -> select (voters : 1 .. (1 << NODES) - 1); skip; d_step { elect() }
        :: READS && reader == NODES && chosen.last > 0 -> d_step { reader = a; needed = chosen.last; askedIn = term[a] }
        :: else
        fi;
        a = 0; b = 0; voters = 0
    }
    od
}
