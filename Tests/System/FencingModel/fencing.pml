/* Leases and fencing (see HAZARDS.md): one machine, the server that runs it, and the others, who may start it again.
 *
 *     make test-all SUITES=model     checks each line of verdicts.txt; it needs 2 GiB
 *
 * The ticks stand for these constants of `LeaseTiming`. FencingModelTests fails if the code has others: check the model again then.
 *     interval 1000 ms, slowestTimerCall 500 ms, latestReset 2500 ms, settling 1500 ms, drift 500 millionths
 * R is `latestReset`: a second of rounding, one more second, and `slowestTimerCall`. The last tick of T is the drift and `settling`.
 *
 * One tick is a second. Every step may come at any time or never: so messages are late or lost, networks and
 * storage come and go, the server's processes stall. Only the watchdog is on time.
 * Claim: the machine never runs on two servers, and no write of its first run arrives after the second one may start.
 *
 * `spin -DBREAK=N -a` breaks one rule; then the check must fail:
 *   1 the others wait one second less       2 the master answers although its log has FENCED    3 it answers without a majority
 *   4 the lease counts from the answer      5 a server that gave its machines up thaws them     6 a slot thaws a frozen machine
 *   7 the others do not look at the slots   8 a new master does not wait                        9 they trust an old look at the slots
 *  10 the server calls itself frozen while a write is unfinished
 * `spin -DAPPEAL -a` has appeals instead of orders, with late writes, an erased intent and a copied share. There must fail:
 *  14 the master reads the slot before it writes its intent     15 a late write or an erasure restores the order block
 *  16 the server notes the order block without a lease          17 a late beat overwrites the appeal
 *  18 the server trusts a copy                                  19 the bar is lifted for the appeal
 * `spin -DAPPEAL -DREPLAY -DD=1 -DR=1 -a`: an older order block comes back, at any time and again. There must fail:
 *  25 the server notes an order block with an older counter
 * `spin -DCOPY -DD=1 -DR=1 -a` has the check of new slots. There must fail:
 *  21 the master's answer replaces the check                    22 a mismatch in the log replaces the check
 *  23 a master fences by unchecked slots                        24 the check needs no beat of the server itself
 *  26 a master fences a server that has not written to the copy of all others     27 the next master does not know of that copy
 * `spin -DCALM=N -a`, 1 to 6: nothing stalls, but there are outages; the machine must survive them (last part of this file).
 *   There must fail: CALM=1 with BREAK=11 (no slots), CALM=3 with 12 (destroy instead of freeze) and 13 (no bar), CALM=6 with 20 (no appeal).
 * `spin -DWATCHDOG -DD=4 -DR=1 -a`: the bound R itself. There BREAK=1 to 4 must fail. */
#ifndef BREAK
#define BREAK 0
#endif
#ifndef APPEAL
#define APPEAL 0
#endif
#ifndef REPLAY
#define REPLAY 0
#endif
#ifndef COPY
#define COPY 0
#endif
#ifndef CALM
#define CALM 0
#endif

#ifndef D
#define D 2                                /* the lease */
#define R 1                                /* the watchdog resets the server at most R after the lease's end */
#endif
#define T (D + R + 1 - (BREAK == 1))       /* how long the others wait; 1 for clocks that drift */

#ifdef WATCHDOG
/* The holder sets Xen's two timers in turn, each to the lease's end, in whole seconds, rounded up. It may stall anywhere.
 * BREAK=1: one timer. 2: a setting that came late is not repeated. 3: always the longest time. 4: it thaws before both are right. */
byte left = D, over;                 /* of the lease; ticks that the machine has run since its end */
byte timer[2] = D + 1, k;            /* what Xen counts down; the one to set next */
byte value, right = 2;               /* to set next; how many timers are set to the present lease */
bool counted, late, exact, frozen;   /* a value is worked out; a tick went by since; it is a lease's end, not just "frozen" */
active proctype holder() {
  do
  :: left > 0 && !frozen  -> left = D                                                           /* a renewal */
  :: left == 0 && !frozen -> frozen = true
  :: left == 0 && frozen  -> atomic { right = 0; if :: left = D :: left = 1 fi }                /* the master answers */
  :: left > 0 && frozen && (right == 2 || BREAK == 4) -> frozen = false
  :: !counted && (left > 0 || frozen) -> atomic {
       exact = left > 0; value = (exact && BREAK != 3 -> left : D) + 1; counted = true; late = false }
  :: counted -> atomic {
       timer[k] = value; counted = false;
       if :: (!late || BREAK == 2) && BREAK != 1 -> k = 1 - k; right = (exact && right < 2 -> right + 1 : right) :: else fi }
  :: atomic {                                                                                   /* a tick */
       timer[0]--; timer[1] = (BREAK == 1 -> timer[1] : timer[1] - 1); late = counted;
       if :: timer[0] == 0 || timer[1] == 0 -> break :: else fi;                                /* reset */
       if :: left > 0 -> left-- :: left == 0 && !frozen -> over++ :: else fi;
       if :: left == 0 && frozen -> right = 0 :: else fi; assert(over <= R) }
  od
}
#else

mtype = { RUNS, FROZEN, GONE };
mtype machine = RUNS;                      /* on its server */
bool fenced;                               /* FENCED is committed: the machine may run on another server */

/* the server */
byte net = D, slot = D;                    /* what is left of the lease: by the master's answer, by the slot */
byte over;                                 /* ticks since the lease's end */
byte request, requestAge;                  /* 0 none, 1 sent, 2 answered */
byte beat, beatAge;                        /* 0 none, 1 being written, 2 written */
byte appeal, appealAge;                    /* the same for an appeal */
bool copied;                               /* it has mounted a copy of the storage */
bool given;                                /* it has read the order, and gives its machines up for good */
bool stuck, barred;                        /* a write of the machine waits for the storage; Domain-0 must not send it */
byte slip;                                 /* ticks until the server's clock may lose a tick again */

/* the storage */
bool fresh, order, ended;                  /* a beat that the others have not read; "end your session"; "I have" */
bool changed;                              /* the order block differs from what the server has noted */
bool older, notedOlder;                    /* the order block has an older counter; the server has noted that block */

/* the others */
bool intent;                               /* after T, the master has written its intent to fence */
byte sinceAnswer, sinceBeat;               /* counted up to T */
bool quiet, proposed;                      /* a read after T found no new beat; FENCED is in the master's log */

#define lease (net > 0 || slot > 0)
#define safe  (machine == FROZEN && (!stuck || barred || BREAK == 10))

inline less(x)       { x = (x > 0 -> x - 1 : 0) }
inline more(x, most) { x = (x < most -> x + 1 : most) }

inline tick() {
  more(sinceAnswer, T); more(sinceBeat, T);
  if
  :: slip == 0 && !CALM && !APPEAL && !COPY -> slip = D + R + 1         /* the server's clock loses this tick */
  :: true ->
     less(slip); less(net); less(slot);
     requestAge = (request > 0 && requestAge < D -> requestAge + 1 : requestAge);
     beatAge = (beat > 0 && beatAge < D -> beatAge + 1 : beatAge);
     appealAge = (appeal > 0 && appealAge < D -> appealAge + 1 : appealAge);
     over = (lease || safe -> 0 : over + 1);
     if :: over > R -> machine = GONE :: else fi            /* the watchdog */
  fi
}

/* the lease by the network: it counts from the request, not from the answer */
inline ask()    { if :: request == 0 -> request = 1 :: else fi }
inline answer() { if :: request == 1 && !fenced && (!proposed || BREAK == 2) ->
                        request = 2; if :: BREAK != 3 -> sinceAnswer = 0; quiet = false; intent = false :: else fi
                  :: else fi }
inline hear()   { if :: request == 2 ->
                        net = (BREAK == 4 -> D : (D - requestAge > net -> D - requestAge : net));
                        if :: net > 0 && (!given || BREAK == 5) -> machine = RUNS; barred = false :: else fi;
                        request = 0; requestAge = 0
                  :: else fi }
inline lose()   { request = 0; requestAge = 0 }

/* the lease by the storage: write a beat, then look for an order */
inline write()  { if :: machine == RUNS && beat == 0 && BREAK != 11 -> beat = 1 :: else fi }
inline land()   { if :: beat == 1 -> beat = 2; fresh = fresh || !copied; older = false :: else fi }
inline read()   { if :: beat == 2 ->
                        if :: order -> given = true; machine = FROZEN
                           :: !order && !copied && (machine == RUNS && lease || BREAK == 6) && D - beatAge > slot ->
                              slot = D - beatAge; machine = RUNS; barred = false
                           :: else fi;
                        if :: !copied && (lease || BREAK == 16) -> notedOlder = older && BREAK == 25; changed = older && !notedOlder
                           :: else fi;
                        beat = 0; beatAge = 0
                  :: else fi }
inline report() { if :: given && safe -> ended = true :: else fi }

/* the way back without a master: write an appeal past the bar, then look whether the order block has changed */
inline plead()  { if :: appeal == 0 && BREAK != 20 -> appeal = 1; barred = barred && BREAK != 19 :: else fi }
inline lodge()  { if :: appeal == 1 -> appeal = 2; fresh = fresh || !copied :: else fi }
inline decide() { if :: appeal == 2 ->
                        if :: (copied -> BREAK == 18 : !changed) && D - appealAge > slot ->
                              slot = D - appealAge; machine = RUNS; barred = false
                           :: else fi;
                        appeal = 0; appealAge = 0
                  :: else fi }
inline spoil()  { changed = BREAK != 15 }                   /* a late write of any master, or an erasure */
inline replay() { older = true; changed = !notedOlder }
inline resend() { fresh = fresh && !(BREAK == 17 && appeal == 2) }   /* Domain-0 sends an old beat again */

/* the end of the lease: pause the machine, and keep its unfinished writes from the storage */
inline freeze() { if :: machine == RUNS && !lease -> machine = (BREAK == 12 -> GONE : FROZEN) :: else fi }
inline bar()    { if :: machine == FROZEN && stuck && BREAK != 13 -> barred = true :: else fi }
inline obey()   { if :: machine == FROZEN && fenced -> machine = GONE :: else fi }    /* with a reset, if a write is stuck */

/* a write that the storage does not take, and that arrives late */
inline hang()   { if :: machine == RUNS -> stuck = true :: else fi }
inline arrive() { if :: stuck && !barred -> stuck = false; assert(!fenced) :: else fi }

/* the others */
inline look()   { if :: fresh -> fresh = false; sinceBeat = 0; quiet = false; intent = false
                     :: !fresh && sinceBeat == T && (sinceAnswer == T || BREAK == 9) && (intent || !APPEAL || BREAK == 14) -> quiet = true
                     :: else fi }
inline intend() { if :: sinceAnswer == T && sinceBeat == T -> intent = true; changed = true :: else fi }
inline command() { order = !order }                         /* an old master may overwrite it at any time */
inline fence()  { if :: ended || sinceAnswer == T && (quiet || BREAK == 7) && (intent || !APPEAL) -> proposed = true :: else fi }
inline commit() { if :: proposed -> fenced = true :: else fi }
inline elect()  { sinceAnswer = (BREAK == 8 -> T : 0); quiet = false; intent = false;
                  if :: proposed = false :: true fi }       /* the new master's log has FENCED, or has not */

#if COPY
/* The server or another master mounts a copy of the slots. Most servers stay on the original, and may lack it at any time.
 * Or all others go over to a copy, or the storage loses its last writes.
 * Requests, beats and commits take no time here, and no write hangs.
 *
 * The model assumes that a master knows of its copy before it fences by it. Its holder needs a beat for that, and an earlier one on the
 * original. The code cannot ensure this, so the manual names the case as a limit of the promise. */
bool leads;                                /* the server is the master itself */
bool wroteCopy, another;                   /* its last beat went to a copy; it has mounted a new copy since */
bool replaced, noted;                      /* `SlotMemory`: no beat renews the lease; an appeal may succeed */
bool passed, trusting;                     /* `SlotCheck.hasPassed`; `trustSlots` is on its way */
bool mismatch, applied;                    /* `otherStorage` in the log; in the state of the server's agent */
bool missing, reported, elsewhere;         /* the master's slots lack the last beat; a request has named it; a read has missed it */
bool recent;                               /* the master has found a new beat in this tick */
bool astray;                               /* another master reads a copy: `SlotWatch.isDoubted` */
bool moved;                                /* all others use a copy, and the server is still on the original */
bool behind;                               /* the server has written no beat to their copy: `SlotHistory` */
#define sameFile (copied == wroteCopy && !another)

inline visit() {
  if :: copied || astray || moved -> missing = true :: else -> fresh = true; missing = false; reported = false; behind = false fi
}
inline renew() {
  /* The stamp makes each earlier check void. */
  if :: !sameFile -> replaced = true; noted = false; passed = false; trusting = false :: else fi;
  wroteCopy = copied; another = false; visit();
  if :: !replaced -> slot = D; noted = true; changed = false :: else fi
}
inline watch() {
  recent = recent || fresh; elsewhere = reported;
  if :: sinceAnswer == T && sinceBeat == T && !mismatch && !wroteCopy && !astray && !moved -> changed = true   /* the intent */
     :: else fi;
  look(); quiet = quiet && !mismatch && !behind
}

active proctype pool() {
  do
  :: machine == GONE -> break
  :: atomic { machine != GONE ->
       if
       :: true -> tick(); recent = false
       :: true -> freeze()
       :: !fenced -> ask(); answer(); hear(); reported = missing; replaced = replaced && !(BREAK == 21 && leads)
       :: lease -> renew()
       :: !lease && noted && sameFile && !changed -> visit(); slot = D; machine = RUNS       /* an appeal */
       :: true -> copied = true; another = true
       :: copied -> copied = false; another = false
       :: wroteCopy -> copied = true
       :: moved -> moved = false; copied = false; wroteCopy = true                           /* it follows the others */
       :: !moved && !copied && !wroteCopy -> another = true; fresh = true                    /* the last beats are lost, and not missed */
       /* the server's agent */
       :: replaced && !copied && !moved && (!wroteCopy || BREAK == 24) -> passed = true
       :: true -> applied = mismatch
       :: replaced && (passed || applied && BREAK == 22) -> trusting = true; passed = false
       :: trusting -> trusting = false; replaced = false
       :: true -> passed = false                                                             /* it starts again */
       /* the master */
       :: !leads -> watch()
       :: !leads && !astray -> astray = true
       :: astray -> astray = false; moved = true; behind = BREAK != 26; quiet = false        /* its check passes on the copy */
       :: (leads -> copied : elsewhere) -> mismatch = true
       :: leads || recent && !elsewhere -> mismatch = false         /* also by an old beat, or by a helper's read */
       :: !leads && !mismatch && !elsewhere && !behind && (!astray || BREAK == 23) -> fence(); commit()
       :: !fenced ->                                                  /* the new master may have had no request, and no read for long */
            elect(); sinceBeat = 0; reported = false; elsewhere = false; recent = false; astray = false;
            missing = wroteCopy; behind = behind && BREAK != 27;
            if :: leads = true :: leads = false fi;
            if :: fresh = true :: fresh = false fi
       fi;
       assert(!(machine == RUNS && fenced))
     }
  od
}
#elif CALM == 0
active proctype pool() {
  do
  :: machine == GONE -> break
  :: else -> atomic {
       if
       :: true -> tick()
       :: true -> ask()    :: true -> answer() :: true -> hear() :: true -> lose()
       :: true -> write()  :: true -> land()   :: true -> read()
       :: true -> freeze() :: true -> bar()    :: true -> obey() :: true -> hang() :: true -> arrive()
       :: true -> report() :: true -> look()   :: !APPEAL -> command() :: true -> fence() :: true -> commit() :: !fenced -> elect()
       :: APPEAL -> plead()  :: APPEAL -> lodge()  :: APPEAL -> decide() :: APPEAL -> intend()
       :: APPEAL -> spoil()  :: APPEAL -> resend() :: APPEAL && beat == 0 && appeal == 0 -> copied = true
       :: REPLAY -> replay()
       fi;
       assert(!(machine == RUNS && fenced))
     }
  od
}
#else
/* Outages of any length, again and again. 1: the network, for everybody. 2: the storage, for everybody.
 * 3: both, for everybody. 4: the network, for this server only. 5: both, for this server only.
 * 6: the storage, for everybody, in a pool without a master. */
bool lan = CALM != 6, san = true;
byte cut;                                  /* ticks for which the server has been without both */
#define everybody (CALM <= 3 || CALM == 6)

active proctype pool() {
  do
  :: machine == GONE -> break
  :: else -> atomic {
       if :: CALM != 2 && lan -> lan = false
          :: CALM != 2 && CALM != 6 && !lan -> lan = true; if :: everybody -> elect() :: else fi :: true fi;
       if :: CALM == 2 || CALM == 3 || CALM >= 5 -> san = !san :: true fi;
       if :: lan -> ask(); answer(); hear() :: else -> lose() fi;
       if :: san -> write(); land(); read(); arrive() :: else -> hang() fi;
       if :: san || !everybody -> look() :: else fi;
       freeze(); bar();
       if :: san && APPEAL && machine == FROZEN -> plead(); lodge(); decide() :: else fi;
       if :: lan || !everybody -> fence(); commit() :: else fi;
       tick();
       assert(!(machine == RUNS && fenced));
       if :: CALM == 5 -> cut = (lan || san -> 0 : cut + 1); assert(fenced || cut <= T + 1)   /* it is restarted in time */
          :: CALM == 6 -> assert(machine == RUNS || machine == FROZEN && !san)                /* the freeze ends with its cause */
          :: CALM == 3 -> assert(machine == RUNS || machine == FROZEN && !lan)                /* frozen at worst */
          :: else      -> assert(machine == RUNS)                                             /* nothing happens to it */
       fi
     }
  od
}
#endif
#endif
